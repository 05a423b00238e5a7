namespace Broker.Client;

/// <summary>A record of raw bytes to send.</summary>
public sealed record ProducerRecord
{
    /// <summary>A key or value of zero bytes, which is never sent as null.</summary>
    public static ReadOnlyMemory<byte> Empty { get; } = Array.Empty<byte>();

    /// <summary>The topic to send to.</summary>
    public required string Topic { get; init; }

    /// <summary>
    /// The target partition. If null, the key selects it, and records without a key move to another partition with each
    /// batch.
    /// </summary>
    public int? Partition { get; init; }

    /// <summary>
    /// Whether the ordered group in the headers selects the partition even if there is a key. <c>WithGroupId</c> sets
    /// it.
    /// </summary>
    public bool PartitionsByGroup { get; init; }

    /// <summary>The key, or null for none. Only <see cref="Empty"/> or an empty array is an empty key.</summary>
    public ReadOnlyMemory<byte>? Key { get => NullIfDefault(GivenKey); init => GivenKey = value; }

    /// <summary>
    /// Null is a tombstone, and <see cref="Empty"/> is an empty value. A send refuses
    /// <c>ReadOnlyMemory&lt;byte&gt;.Empty</c>, because C# converts a null array to it.
    /// </summary>
    public ReadOnlyMemory<byte>? Value { get => NullIfDefault(GivenValue); init => GivenValue = value; }

    /// <summary>The headers, in order, or null for none. Names may repeat.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]?>>? Headers { get; init; }

    /// <summary>The record's timestamp. Null uses the time of the call.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    internal ReadOnlyMemory<byte>? GivenKey { get; private init; }

    internal ReadOnlyMemory<byte>? GivenValue { get; private init; }

    /// <summary>A record without a value, which deletes its key in a compacted topic.</summary>
    public static ProducerRecord Tombstone(string topic, ReadOnlyMemory<byte> key) =>
        new() { Topic = topic, Key = key };

    internal static ReadOnlyMemory<byte>? NullIfDefault(ReadOnlyMemory<byte>? bytes) =>
        bytes.GetValueOrDefault().Equals(default) ? default(ReadOnlyMemory<byte>?) : bytes;
}
