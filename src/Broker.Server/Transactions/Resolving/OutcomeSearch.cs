using Broker.Model;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Resolving;

/// <summary>
/// Finds a partition's open transaction among its producer's records in the coordinator's log. A lagging partition may
/// lack many transactions, so the latest state is not enough. Every transaction leaves a marker in its partitions, so
/// the open one is the first after the partition's last marker that includes the partition.
/// </summary>
internal sealed class OutcomeSearch(RetiredTransaction open)
{
    private readonly TopicPartition _partition = new(open.Topic, open.Partition);
    private long? _number;
    private bool _hasCommitted;
    private bool _hasLaterMatch;

    // A record from before the transaction was seen, so compaction has removed none of its records.
    private bool _hasEarlierRecord;

    public ProducerId Producer { get; } = new(open.Producer);

    /// <summary>The producer's latest record so far.</summary>
    public TransactionState? Last { get; private set; }

    /// <summary>False also if the log does not show which of several transactions is the open one.</summary>
    public bool IsCommit => _hasCommitted && (!_hasLaterMatch || (_hasEarlierRecord && open.IsNext));

    /// <summary>Takes the producer's records in the order of the log.</summary>
    public void Add(TransactionState state)
    {
        if (Last is null && state.Prior is { } prior)
            Match(prior);
        Match(state);
        _hasEarlierRecord |= _number is null && (state.Number <= open.After || state.Epoch < open.Epoch);
        Last = state;
    }

    private void Match(TransactionState state)
    {
        if (state.Number <= open.After || !state.Partitions.Contains(_partition))
            return;
        if (state.Number != _number && !HasOpenEpoch(state))
            return;

        _number ??= state.Number;
        _hasCommitted |= state.Number == _number && state.IsCommit;
        _hasLaterMatch |= state.Number != _number;
    }

    // A decision may bump the epoch, so the transaction's own epoch is in the record before it.
    private bool HasOpenEpoch(TransactionState state) => open.Epoch is not { } epoch
        || (!state.IsEnding ? state.Epoch == epoch
            : Last is not null ? Last.Epoch == epoch
            : state.Epoch == epoch || state.LastEpoch == epoch);
}
