using System.ComponentModel;

namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>A serialized record that waits to be published. Applications' migrations refer to this type name.</summary>
/// <remarks>Public and virtual only for Entity Framework's proxies and compiled models.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public class OutboxRecord : IFixedRow
{
    /// <summary>Assigned by the database in insertion order. A lower id can commit after a higher one.</summary>
    public virtual long Id { get; set; }

    /// <summary>The topic to publish to.</summary>
    public virtual required string Topic { get; set; }

    /// <summary>Null lets the producer choose.</summary>
    public virtual int? Partition { get; set; }

    /// <summary>The serialized key, or null.</summary>
    public virtual byte[]? Key { get; set; }

    /// <summary>The serialized value; null for a tombstone.</summary>
    public virtual byte[]? Value { get; set; }

    /// <summary>The serialized headers.</summary>
    public virtual required byte[] Headers { get; set; }

    /// <summary>Unix milliseconds. Null is the time of publication, so that waiting uses up no retention.</summary>
    public virtual long? Timestamp { get; set; }

    /// <summary>Equal for records that must stay in order.</summary>
    public virtual long OrderingKey { get; set; }

    /// <summary>Bytes of key, value and headers. Lets the relay limit a batch before it loads it.</summary>
    public virtual int Size { get; set; }

    /// <summary>Unix milliseconds.</summary>
    public virtual long CreatedAt { get; set; }
}
