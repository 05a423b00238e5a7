using System.ComponentModel;

namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>Marks a record as applied. Applications' migrations refer to this type name.</summary>
/// <remarks>Public and virtual only for Entity Framework's proxies and compiled models.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public class InboxEntry : IFixedRow
{
    /// <summary>A hash of the consumer and record id, which is independent of their length and of collations.</summary>
    public virtual Guid Id { get; set; }

    /// <summary>Unix milliseconds.</summary>
    public virtual long AppliedAt { get; set; }
}
