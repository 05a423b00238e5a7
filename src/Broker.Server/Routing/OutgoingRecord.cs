namespace Broker.Server.Routing;

/// <summary>A record to write. For a null key or value pass null itself: a null array converts to empty.</summary>
internal sealed record OutgoingRecord(ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value)
{
    /// <summary>Delay and expiry are headers too; see <see cref="Protocol.Records.QueueHeaders"/>.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]?>>? Headers { get; init; }

    /// <summary>
    /// Null selects it by the murmur2 hash of the key, or else of the group id. Other records stay on one partition per
    /// session while that is available, so they keep their order.
    /// </summary>
    public int? Partition { get; init; }

    /// <summary>Unix milliseconds; null for now.</summary>
    public long? Timestamp { get; init; }

    /// <summary>If set, this batch of one record is written, and the other fields only select the partition.</summary>
    public byte[]? Batch { get; init; }
}

/// <param name="Partition">-1 if none was selected.</param>
/// <param name="Offset">-1 with an error.</param>
internal readonly record struct ProduceResult(int Partition, long Offset, RouteError? Error);
