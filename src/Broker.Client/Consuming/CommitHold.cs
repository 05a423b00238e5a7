using Broker.Model;

namespace Broker.Client.Consuming;

/// <summary>
/// One partition's loop iterations that ended by an exception or a <c>break</c>, which an iterator can't distinguish.
/// </summary>
internal sealed class CommitHold(Offset firstEnd)
{
    /// <summary>The offset after the first interrupted iteration.</summary>
    public Offset FirstEnd => firstEnd;

    /// <summary>The offset after the last interrupted iteration.</summary>
    public Offset LastEnd { get; set; }

    /// <summary>Whether another loop has continued after the interrupted records.</summary>
    public bool IsPassed { get; set; }

    public long? ReportedAt { get; set; }
}
