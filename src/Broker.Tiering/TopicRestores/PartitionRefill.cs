using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Queues;
using Broker.Server.Queues.State;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.TopicRestores;

/// <summary>
/// A leader's attempt to fill its partition from a backup, through Raft. The end of the log is its only progress, so
/// any later attempt or leader continues from it. Failures are <see cref="IOException"/>s.
/// </summary>
internal sealed class PartitionRefill(Replica replica, Term term, CancellationToken cancellation)
{
    private const int MaxBytesInFlight = 4 << 20;
    private const int MaxInFlight = 1024;

    private readonly Queue<RefillProposal> _inFlight = new();
    private Offset _next = replica.Log.NextOffset;
    private long _bytes;

    /// <param name="timestamp">For empty batches, if the partition has no records.</param>
    public async Task AppendRecordsAsync(CommittedBatches source, Offset end, long timestamp)
    {
        await foreach (LogEntry entry in source.ReadAsync(_next, cancellation))
        {
            timestamp = entry.MaxTimestamp;
            await SkipToAsync(entry.Offset, timestamp);
            await ProposeAsync(new RefillProposal(entry.Payload.Span, entry.Offset, term));
        }

        await SkipToAsync(end, timestamp);
        while (_inFlight.Count > 0)
            await CommitOldestAsync();
        if (replica.HighWatermark < end)
            throw Interrupted("the last records are not committed yet");
        if (replica.Log.DeletedBelow < source.Start
            && (await replica.DeleteRecordsAsync(source.Start).OrCancelledAsync(cancellation)).Outcome
                is not DeletionOutcome.Done and var outcome)
        {
            throw Interrupted($"{outcome}");
        }
    }

    /// <summary>Acknowledgements in open transactions are aborted.</summary>
    /// <param name="nameOf">A share group's name in the new topic; null to leave it out.</param>
    public async Task AppendShareStateAsync(StoredState state, Func<string, string?> nameOf)
    {
        SortedDictionary<string, ShareLedger> ledgers = new(StringComparer.Ordinal);
        state.Enclosing.ForEach(encoded => LedgerCodec.Apply(encoded, ledgers));
        foreach ((string group, ShareLedger ledger) in ledgers)
        {
            if (nameOf(group) is not { } name)
                continue;
            foreach (ProducerId producer in ledger.Holds.Keys.ToArray())
                ledger.EndTransaction(producer, isCommit: false);

            byte[] change = LedgerCodec.Replace(name, ledger);
            var write = new ShareWrite(term, () => change);
            if (!replica.TryPropose(write) || !await write.Committed.OrCancelledAsync(cancellation))
                throw Interrupted("the leader has changed");
        }
    }

    private async Task SkipToAsync(Offset offset, long timestamp)
    {
        while (_next < offset)
            await ProposeAsync(new RefillProposal(EmptyBatch.Create(offset - _next, timestamp), _next, term));
    }

    private async Task ProposeAsync(RefillProposal proposal)
    {
        while (_bytes >= MaxBytesInFlight || _inFlight.Count >= MaxInFlight || !replica.TryPropose(proposal))
            await CommitOldestAsync();
        _inFlight.Enqueue(proposal);
        (_next, _bytes) = (proposal.NextOffset, _bytes + proposal.Bytes);
    }

    private async Task CommitOldestAsync()
    {
        if (!_inFlight.TryDequeue(out RefillProposal? oldest))
            throw Interrupted("the broker has too many writes in flight");
        _bytes -= oldest.Bytes;
        if (await oldest.Result.OrCancelledAsync(cancellation) is { } error)
            throw Interrupted(error);
    }

    private BackupException Interrupted(string cause) => new($"Cannot write to partition {replica.Id.Index}: {cause}.");
}
