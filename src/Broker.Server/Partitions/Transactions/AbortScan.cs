using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Server.Partitions.Transactions;

/// <summary>
/// Finds the aborted transactions of a read without the <see cref="TransactionIndex"/> (docs/design/runtime.md). It
/// uses the batches that were read, so the result fits them even if compaction has changed the log since. Not
/// thread-safe.
/// </summary>
internal sealed class AbortScan
{
    private readonly Dictionary<ProducerId, Offset> _open = [];
    private readonly List<AbortedTransaction> _aborted = [];

    /// <summary>The aborted transactions whose markers were among the batches.</summary>
    public IReadOnlyList<AbortedTransaction> Ended => _aborted;

    /// <summary>The transactions without a marker so far, each with its first offset.</summary>
    public IReadOnlyDictionary<ProducerId, Offset> Open => _open;

    public static IEnumerable<ReadOnlyMemory<byte>> BatchesIn(ReadOnlyMemory<byte> batches)
    {
        while (!batches.IsEmpty)
        {
            int size = (int)RecordBatchHeader.Read(batches.Span).SizeInBytes;
            yield return batches[..size];
            batches = batches[size..];
        }
    }

    /// <summary>Takes the next batch of the read, which must be below the last stable offset.</summary>
    public void Add(ReadOnlyMemory<byte> batch)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        if (header is { Attributes: { IsControl: false, IsTransactional: true }, RecordCount: > 0 })
            _open.TryAdd(header.ProducerId, header.BaseOffset);
        else if (header.Attributes.IsControl && TransactionMarker.Read(batch) is { } marker)
            End(header.ProducerId, header.BaseOffset, isAbort: !marker.IsCommit);
    }

    /// <summary>Removes the open transactions, so that no later marker ends them.</summary>
    public Dictionary<ProducerId, Offset> TakeOpen()
    {
        Dictionary<ProducerId, Offset> open = new(_open);
        _open.Clear();
        return open;
    }

    /// <summary>Searches the log for the remaining markers, and so may block. Null if it cannot be read.</summary>
    /// <param name="next">The offset after the read.</param>
    /// <returns>In the order of their markers. Each starts at its first batch in the read.</returns>
    public IReadOnlyList<AbortedTransaction>? Finish(TransactionEnds log, Offset next) =>
        Finish(log, next, long.MaxValue, out _);

    /// <summary>The same, but also null if the search has paused after about <paramref name="maxBytes"/>.</summary>
    public IReadOnlyList<AbortedTransaction>? Finish(TransactionEnds log, Offset next, long maxBytes, out bool isPaused)
    {
        if (log.Find(_open.Keys, next, maxBytes, out isPaused) is not { } ends)
            return null;
        foreach ((ProducerId producer, TransactionEnds.End end) in ends.OrderBy(each => each.Value.At))
            End(producer, end.At, end.IsAbort);
        return _aborted;
    }

    private void End(ProducerId producer, Offset at, bool isAbort)
    {
        if (_open.Remove(producer, out Offset first) && isAbort)
            _aborted.Add(new AbortedTransaction(producer, first, at, LastStable: Offset.Zero));
    }
}
