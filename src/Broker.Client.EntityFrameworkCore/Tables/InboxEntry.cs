namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>Marks a record as applied. Applications' migrations refer to this type name.</summary>
internal sealed class InboxEntry
{
    /// <summary>A hash of the consumer and record id, which is independent of their length and of collations.</summary>
    public Guid Id { get; set; }

    /// <summary>Unix milliseconds.</summary>
    public long AppliedAt { get; set; }
}
