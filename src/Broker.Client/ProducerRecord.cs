namespace Broker.Client;

/// <summary>A record to be written.</summary>
public sealed record ProducerRecord
{
    /// <summary>A key or value of zero bytes, which is never sent as null.</summary>
    public static ReadOnlyMemory<byte> Empty { get; } = Array.Empty<byte>();

    public required string Topic { get; init; }

    /// <summary>Where to; null lets the key decide, and without a key the records are spread batch by batch.</summary>
    public int? Partition { get; init; }

    /// <summary>Null is no key. Null and empty are distinguished as for <see cref="Value"/>.</summary>
    public ReadOnlyMemory<byte>? Key { get => NullIfDefault(GivenKey); init => GivenKey = value; }

    /// <summary>
    /// Null is a tombstone. C# converts a null array to <c>ReadOnlyMemory&lt;byte&gt;.Empty</c>, so that is a tombstone
    /// too, unless <see cref="ProducerOptions.EmptyMemoryIsNull"/> is false. <see cref="Empty"/> is an empty value.
    /// </summary>
    public ReadOnlyMemory<byte>? Value { get => NullIfDefault(GivenValue); init => GivenValue = value; }

    public IReadOnlyList<KeyValuePair<string, byte[]?>>? Headers { get; init; }

    /// <summary>Null is now.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    internal ReadOnlyMemory<byte>? GivenKey { get; private init; }

    internal ReadOnlyMemory<byte>? GivenValue { get; private init; }

    /// <summary>A record without a value, which deletes its key in a compacted topic.</summary>
    public static ProducerRecord Tombstone(string topic, ReadOnlyMemory<byte> key) =>
        new() { Topic = topic, Key = key };

    internal static ReadOnlyMemory<byte>? NullIfDefault(ReadOnlyMemory<byte>? bytes) =>
        bytes.GetValueOrDefault().Equals(default) ? default(ReadOnlyMemory<byte>?) : bytes;
}
