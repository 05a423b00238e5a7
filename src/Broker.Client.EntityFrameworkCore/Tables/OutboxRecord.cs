namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>A serialized record that waits to be published. Applications' migrations refer to this type name.</summary>
internal sealed class OutboxRecord
{
    /// <summary>Assigned by the database in insertion order. A lower id can commit after a higher one.</summary>
    public long Id { get; set; }

    public required string Topic { get; set; }

    public int? Partition { get; set; }

    public byte[]? Key { get; set; }

    public byte[]? Value { get; set; }

    /// <summary>In the format of <see cref="HeaderCodec"/>.</summary>
    public required byte[] Headers { get; set; }

    /// <summary>Unix milliseconds. Null is the time of publication, so that waiting uses up no retention.</summary>
    public long? Timestamp { get; set; }

    /// <summary>Equal for records that must stay in order.</summary>
    public long OrderingKey { get; set; }

    /// <summary>Bytes of key, value and headers. Lets the relay limit a batch before it loads it.</summary>
    public int Size { get; set; }

    /// <summary>Unix milliseconds.</summary>
    public long CreatedAt { get; set; }
}
