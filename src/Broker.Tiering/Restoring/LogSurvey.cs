using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

// The marker of a transaction that is open at a gap may be lost, and the producer's next marker may then belong to
// another transaction. So only the checkpoint can decide it. If that cannot, the records before the gap are left out:
// the operator accepted a loss, not the return of aborted records.

/// <summary>Finds the gaps in a partition's backup, and the outcomes of the transactions that they interrupt.</summary>
/// <param name="snapshot">Null if it is lost.</param>
/// <param name="start">The first offset that is wanted.</param>
internal sealed class LogSurvey(PartitionBackup backup, PartitionSnapshot? snapshot, StoredState state, Offset start)
{
    private readonly AbortScan _scan = new();
    private readonly List<string> _lostObjects = [];
    private readonly List<RestoreLoss> _losses = [];
    private readonly Dictionary<ProducerId, List<Interrupted>> _interrupted = [];
    private readonly LogIndex _checkpoint = snapshot?.Base.Checkpoint.Index ?? backup.Last;
    private LogIndex _compacted;
    private Offset? _next;

    /// <summary>The offset after the last intact entry.</summary>
    public Offset Next => _next ?? start;

    public IReadOnlyList<RestoreLoss> Losses => _losses;

    /// <summary>The transactions that must be left out, although the checkpoint does not list them.</summary>
    public IEnumerable<AbortedTransaction> Unlisted =>
    [
        .. _scan.Ended.Where(each => each.Last < state.OmittedBelow),
        .. from producer in _interrupted
           from each in producer.Value
           where !each.IsCommitted
           select new AbortedTransaction(producer.Key, each.First, each.Next - 1, default),
        .. from open in _scan.Open
           where snapshot is null
           select new AbortedTransaction(open.Key, open.Value, new(long.MaxValue), default),
    ];

    /// <summary>Takes the pieces in their order.</summary>
    /// <param name="bytes">Null if the object is lost.</param>
    public void Add(LogPiece piece, byte[]? bytes)
    {
        if (bytes is null)
        {
            _lostObjects.Add(piece.Object.Name);
            return;
        }

        _compacted = piece.CompactedUpToIn(bytes) ?? _compacted;
        foreach (LogEntry entry in piece.EntriesIn(bytes))
        {
            EndGap(entry.Offset);
            _next = entry.NextOffset;
            if (entry.Kind == EntryKind.Data && entry.Index > _compacted && entry.Index <= _checkpoint)
                _scan.Add(entry.Payload);
        }
    }

    /// <summary>After the last piece.</summary>
    public void Finish() => EndGap(backup.EndOffset);

    /// <summary>Whether the entry's records count as committed. Null if the restored markers decide that.</summary>
    public bool? IsCommitted(in LogEntry entry)
    {
        if (entry.Kind != EntryKind.Data || RecordBatchHeader.Read(entry.Payload.Span)
            is not { Attributes: { IsTransactional: true, IsControl: false } } header)
        {
            return null;
        }

        // No transaction commits between a queue's checkpoint and the end of its cut.
        if (entry.Index > _checkpoint)
            return false;
        Offset offset = entry.Offset;
        return _interrupted.GetValueOrDefault(header.ProducerId)
            ?.Find(each => each.First <= offset && offset < each.Next)?.IsCommitted;
    }

    private void EndGap(Offset end)
    {
        if (_lostObjects.Count == 0)
            return;
        if (Next < end)
            InterruptOpen();
        _losses.Add(new(backup.Id, LossKind.Records, Offset.Min(Next, end), end, [.. _lostObjects]));
        _lostObjects.Clear();
    }

    private void InterruptOpen()
    {
        Dictionary<ProducerId, Offset> open = _scan.TakeOpen();
        foreach (AbortedTransaction listed in state.Aborted.Concat(state.Open))
        {
            if (listed.First < Next && Next <= listed.Last)
                open.Remove(listed.Producer);
        }

        bool isCommitted = Next >= state.OmittedBelow;
        foreach ((ProducerId producer, Offset first) in open)
        {
            _interrupted.TryAdd(producer, []);
            _interrupted[producer].Add(new(first, Next, isCommitted));
        }

        if (!isCommitted && open.Count > 0 && Next > start)
        {
            Offset first = Offset.Max(start, open.Values.Min());
            _losses.Add(new(backup.Id, LossKind.Transactions, first, Next, [.. _lostObjects]));
        }
    }

    /// <summary>The part of a transaction that precedes a gap.</summary>
    /// <param name="IsCommitted">False if its outcome is unknown.</param>
    private sealed record Interrupted(Offset First, Offset Next, bool IsCommitted);
}
