namespace Broker.Client.Hosting;

/// <summary>What a host does with its declared topics and queues when it starts. Immutable.</summary>
public sealed record DeclarationOptions
{
    /// <summary>
    /// Creates nothing, and fails the start if a topic or queue is missing. With <see cref="ClientOptions.Defaults"/>
    /// 1.4, the start also fails if one differs from its declaration. Default false.
    /// </summary>
    public bool VerifyOnly { get; init; }

    /// <summary>
    /// How long the start waits for an unavailable cluster. The host then starts, and its health check fails until the
    /// topics and queues exist. Positive and below one day; default 30 s.
    /// </summary>
    public TimeSpan StartupWait { get; init; } = TimeSpan.FromSeconds(30);

    internal DeclarationOptions Validated() => StartupWait is { Ticks: > 0, Days: 0 }
        ? this
        : throw new ArgumentException("declarations: StartupWait must be a positive hh:mm:ss below a day");
}
