using Broker.Model;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Resolving;

/// <summary>
/// Finds a partition's open transaction among its producer's records in the coordinator's log. A lagging partition may
/// lack many transactions, so the latest state is not enough. The candidates are the transactions of the open one's
/// epoch that include the partition and follow its last numbered marker. The open one may be none of them: compaction
/// removes the start of the log, and a recovery its end.
/// </summary>
internal sealed class OutcomeSearch(RetiredTransaction open)
{
    private readonly TopicPartition _partition = new(open.Topic, open.Partition);
    private Candidate? _first;
    private Candidate? _second;
    private Candidate? _latest;
    private int _uncommitted;

    // A record from before the candidates was seen, so compaction has removed none of them.
    private bool _hasStart;

    // The epoch ended before the recovery, so the coordinator has lost no candidate.
    private bool _hasEnd;

    // A commit bumped the epoch. Such a producer has one transaction per epoch.
    private bool _hasBumpingCommit;

    public ProducerId Producer { get; } = new(open.Producer);

    /// <summary>The producer's latest record so far.</summary>
    public TransactionState? Last { get; private set; }

    /// <summary>True only if the open transaction is known to have committed, or all that it can be have.</summary>
    public bool IsCommit => FindOpen()?.IsCommit
        ?? (_first is not null && _uncommitted == 0 && (_hasBumpingCommit || (_hasStart && _hasEnd)));

    /// <summary>Takes the producer's records in the order of the log.</summary>
    public void Add(TransactionState state)
    {
        _hasStart |= _first is null && PrecedesCandidates(state);
        if (state.Number > open.After && state.Partitions.Contains(_partition))
            Match(state);

        // An abort also bumps the epoch, but the coordinator may have written it after the recovery.
        _hasEnd |= state.Epoch > open.Epoch && (state.IsCommit || state.Status == TransactionStatus.Empty);
        Last = state;
    }

    private Candidate? FindOpen()
    {
        // If the partition has no numbered marker, a sequence above 0 shows that it lacks the number of one.
        if (_first is not { IsSingleUse: true })
            return _hasStart && open.IsNext && (open.After >= 0 || open.FirstSequence is not > 0) ? _first : null;

        // A single-use transaction is the first of its epoch. Its marker has no number and can be evicted, so only the
        // sequence shows whether it has ended here: clients commit no partition that they have not written to.
        if (open.FirstSequence == 0)
            return open is { HasUnnumberedMarker: true, Epoch: 0 } ? null : _first;

        // All later markers have numbers, and the partition has kept the producer's state since one without.
        return open is { FirstSequence: > 0, HasUnnumberedMarker: true } && _second is { IsSingleUse: false }
            ? _second
            : null;
    }

    private bool PrecedesCandidates(TransactionState state) =>
        (state.Prior ?? state).Number <= open.After || state.Epoch < open.Epoch
        || (state.Status == TransactionStatus.Empty && state.Epoch == (open.Epoch ?? 0));

    private void Match(TransactionState state)
    {
        if (_latest is null || state.Number != _latest.Number)
        {
            if (!HasOpenEpoch(state))
                return;
            _latest = new Candidate(state.Number, !state.IsReused && CheckpointId.Parse(state.Id) is not null);
            _second ??= _first is null ? null : _latest;
            _first ??= _latest;
            _uncommitted++;
        }

        if (state.IsCommit && !_latest.IsCommit)
        {
            _latest.IsCommit = true;
            _uncommitted--;
            _hasBumpingCommit |= state.Epoch > open.Epoch;
        }
    }

    // A decision may bump the epoch, so the transaction's own epoch is in the record before it.
    private bool HasOpenEpoch(TransactionState state) => open.Epoch is not { } epoch
        || (state.IsEnding ? Last?.Epoch == epoch && !IsRepeatedDecision(state) : state.Epoch == epoch);

    private bool IsRepeatedDecision(TransactionState state) =>
        Last is { IsEnding: true } && Last.Number == state.Number;

    private sealed class Candidate(long number, bool isSingleUse)
    {
        public long Number => number;

        public bool IsSingleUse => isSingleUse;

        public bool IsCommit { get; set; }
    }
}
