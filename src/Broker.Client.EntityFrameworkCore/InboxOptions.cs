namespace Broker.Client.EntityFrameworkCore;

/// <summary>How long an inbox recognizes records. Immutable.</summary>
public sealed record InboxOptions
{
    /// <summary>
    /// A record that is delivered again after this time is applied again, so keep it above the topics' retention. At
    /// least 1 min; default 30 days.
    /// </summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromDays(30);

    internal InboxOptions Validated()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Retention, TimeSpan.FromMinutes(1));
        return this;
    }
}
