namespace Broker.Client;

/// <summary>A record to be written.</summary>
public sealed record ProducerRecord
{
    public required string Topic { get; init; }

    /// <summary>Where to; null lets the key decide, and without a key the records are spread batch by batch.</summary>
    public int? Partition { get; init; }

    /// <summary>Null is no key. Null and empty are distinguished as for <see cref="Value"/>.</summary>
    public ReadOnlyMemory<byte>? Key { get; init => field = NullIfDefault(value); }

    /// <summary>
    /// Null is a tombstone. C# converts a null array to <c>ReadOnlyMemory&lt;byte&gt;.Empty</c>, so that is a tombstone
    /// too. For an empty value, pass an empty array or an empty slice of an array.
    /// </summary>
    public ReadOnlyMemory<byte>? Value { get; init => field = NullIfDefault(value); }

    public IReadOnlyList<KeyValuePair<string, byte[]?>>? Headers { get; init; }

    /// <summary>Null is now.</summary>
    public DateTimeOffset? Timestamp { get; init; }

    internal static ReadOnlyMemory<byte>? NullIfDefault(ReadOnlyMemory<byte>? bytes) =>
        bytes.GetValueOrDefault().Equals(default) ? default(ReadOnlyMemory<byte>?) : bytes;
}
