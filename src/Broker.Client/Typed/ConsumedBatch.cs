using System.Collections;

namespace Broker.Client;

/// <summary>
/// Records of one or more partitions, in offset order within each. The storage is reused: once the loop requests the
/// next batch, reading this one throws <see cref="InvalidOperationException"/>. Records that were copied out of it stay
/// valid.
/// </summary>
public sealed class ConsumedBatch<TKey, TValue>(ArraySegment<ConsumedRecord<TKey, TValue>> records)
    : IReadOnlyList<ConsumedRecord<TKey, TValue>>
{
    private bool _isExpired;

    public int Count => records.Count;

    private ArraySegment<ConsumedRecord<TKey, TValue>> Records => _isExpired
        ? throw new InvalidOperationException("a batch is valid only in its loop iteration; copy it with ToArray")
        : records;

    public ConsumedRecord<TKey, TValue> this[int index] => Records[index];

    public ArraySegment<ConsumedRecord<TKey, TValue>>.Enumerator GetEnumerator() => Records.GetEnumerator();

    IEnumerator<ConsumedRecord<TKey, TValue>> IEnumerable<ConsumedRecord<TKey, TValue>>.GetEnumerator() =>
        GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Each partition's first record at or after an index.</summary>
    internal RecordPosition[] FirstPositions(int from = 0) =>
    [
        .. Records[from..].DistinctBy(record => record.Partition)
            .Select(record => new RecordPosition(record.Partition, record.Offset)),
    ];

    internal void Expire()
    {
        _isExpired = true;
        records.AsSpan().Clear();
    }
}
