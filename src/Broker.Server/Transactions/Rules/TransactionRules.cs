using System.Collections.Immutable;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Transactions.Rules;

// State transitions:
//   (nothing)            → Empty                          a producer's first InitProducerId
//   Empty, Complete*     → Empty                          InitProducerId: the next epoch, or a new id
//   Empty, Complete*     → Ongoing                        the first partition is added
//   Prepare*             → Ongoing, with a prior          the same, before all markers are written
//   Ongoing              → Ongoing                        one more partition
//   Ongoing              → PrepareCommit, PrepareAbort    EndTxn
//   Ongoing              → PrepareAbort, next epoch       InitProducerId, or a timeout: the old epoch is fenced
//   PrepareCommit        → CompleteCommit                 all partitions have their markers
//   PrepareAbort         → CompleteAbort
//   Empty, Complete*     → PrepareAbort, next epoch       EndTxn with an epoch bump aborts an empty transaction
//   Empty, Complete*     → (nothing)                      unused for too long, or evicted
// There are no others, except in RetiredIdRules. A prepared outcome is final: neither a request nor a timeout changes
// it. A transaction with a prior (TransactionState.Prior) cannot end, because its marker could overtake the prior's.

/// <summary>
/// The transaction state machine: pure functions of the current state, the request and the time. Error codes are those
/// of the newest versions of Kafka's requests.
/// </summary>
internal static class TransactionRules
{
    /// <summary>The highest epoch that a producer receives. The one above it is reserved for fencing.</summary>
    public const short LastEpochGiven = short.MaxValue - 1;

    /// <summary>Handles InitProducerId, from a producer that starts or recovers from an error.</summary>
    /// <param name="state">Null if the transactional id is unknown.</param>
    /// <param name="expected">The producer's current id and epoch, if it has any.</param>
    /// <param name="fresh">An unused producer id, if one has been allocated.</param>
    public static TransactionDecision Init(
        TransactionState? state,
        string id,
        int timeout,
        (ProducerId Producer, short Epoch)? expected,
        ProducerId? fresh,
        long now)
    {
        if (state is null)
            return fresh is { } first ? TransactionDecision.Write(Begin(id, first, timeout, now)) : NeedsProducerId;
        bool isBehind = expected is { } had
            && (MissedCommit(state, had) || (state.Status != TransactionStatus.Ongoing && IsBehind(state, had)));
        if (expected is { } known && !isBehind && known != (state.Producer, state.Epoch) && known != state.Heir)
            return TransactionDecision.Refuse(ErrorCode.ProducerFenced);
        if (state.FindEnding() is not null)
            return TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions);
        if (isBehind && state.Epoch <= LastEpochGiven)
        {
            // The abort has bumped the epoch already, but the request may have a new timeout.
            return state is { Status: TransactionStatus.CompleteAbort, PresumedAfter: < 0 }
                ? TransactionDecision.Write(Renew(state, state.Producer, state.Epoch, state.LastEpoch))
                : new TransactionDecision(ErrorCode.None, null);
        }

        if (state.Status == TransactionStatus.Ongoing)
        {
            return new TransactionDecision(
                ErrorCode.ConcurrentTransactions, expected is null ? Fence(state, now) : Interrupt(state, now));
        }

        short lastEpoch = expected?.Epoch ?? -1;
        if (state.Epoch < LastEpochGiven)
            return TransactionDecision.Write(Renew(state, state.Producer, (short)(state.Epoch + 1), lastEpoch));
        return fresh is { } next
            ? TransactionDecision.Write(Renew(state, next, 0, lastEpoch) with { Previous = state.Producer })
            : NeedsProducerId;

        TransactionState Renew(TransactionState before, ProducerId producer, short epoch, short last) => before with
        {
            Producer = producer,
            Epoch = epoch,
            LastEpoch = last,
            PresumedAfter = -1,
            Timeout = timeout,
            Status = TransactionStatus.Empty,
            UpdatedAt = now,
        };
    }

    /// <param name="overlaps">The transaction may begin before the previous one has its markers.</param>
    public static TransactionDecision Add(
        TransactionState? state,
        ProducerId producer,
        short epoch,
        IReadOnlyCollection<TopicPartition> partitions,
        long now,
        bool overlaps = false)
    {
        ErrorCode error = Check(state, producer, epoch);
        if (error != ErrorCode.None)
            return TransactionDecision.Refuse(error);
        if (!MayAdd(state, overlaps))
            return TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions);
        if (state!.IsEnding)
            state = Complete(state, now) with { Prior = state with { Reserved = null } };

        bool isOpen = state.Status == TransactionStatus.Ongoing;
        ImmutableSortedSet<TopicPartition> all = state.Partitions.Union(partitions);
        if (isOpen && all.Count == state.Partitions.Count)
            return new TransactionDecision(ErrorCode.None, null);
        return TransactionDecision.Write(state with
        {
            Status = TransactionStatus.Ongoing,
            Partitions = all,
            UpdatedAt = now,
            Number = isOpen ? state.Number : state.Reserved?.Number ?? NextNumber(state, now),
            IsReused = state.IsReused
                || (!isOpen && state.Status != TransactionStatus.Empty && CheckpointId.Parse(state.Id) is not null),
        });
    }

    /// <summary>Markers are ordered per producer id, so a new id must wait for the old id's markers.</summary>
    public static bool MayAdd(TransactionState? state, bool overlaps) =>
        state is not { IsEnding: true } || (overlaps && state.Next == ProducerId.None);

    /// <summary>Reserves the partitions of a commit for the next transaction, in the same record.</summary>
    public static TransactionDecision Reserve(TransactionDecision decision, long now) =>
        decision.Next is { Status: TransactionStatus.PrepareCommit, Epoch: < LastEpochGiven } state
            ? decision with { Next = state with { Reserved = new(NextNumber(state, now), state.Partitions) } }
            : decision;

    /// <summary>A new coordinator cannot know whether a reservation was used, and assumes that it was.</summary>
    public static TransactionState Presume(TransactionState state, long now) =>
        Add(state, state.Producer, state.Epoch, state.Partitions, now, overlaps: true).Next! with
        {
            Reserved = null,
            PresumedAfter = state.LastEpoch,
        };

    /// <summary>Checks that the open transaction includes the partition. Changes nothing.</summary>
    public static ErrorCode Verify(
        TransactionState? state, ProducerId producer, short epoch, TopicPartition partition)
    {
        ErrorCode error = Check(state, producer, epoch);
        if (error != ErrorCode.None)
            return error;
        if (state!.IsEnding)
            return ErrorCode.ConcurrentTransactions;
        return state.Status == TransactionStatus.Ongoing && state.Partitions.Contains(partition)
            ? ErrorCode.None
            : ErrorCode.InvalidTxnState;
    }

    public static TransactionDecision End(
        TransactionState? state, ProducerId producer, short epoch, bool commit, long now)
    {
        ErrorCode error = Check(state, producer, epoch);
        if (error != ErrorCode.None)
            return TransactionDecision.Refuse(error);

        bool isSame = state!.IsCommit == commit;
        return state.Status switch
        {
            TransactionStatus.Ongoing when state.Prior is not null =>
                TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions),
            TransactionStatus.Ongoing => TransactionDecision.Write(Prepare(state, epoch, commit, now)),
            TransactionStatus.CompleteCommit or TransactionStatus.CompleteAbort when isSame =>
                new TransactionDecision(ErrorCode.None, null),
            TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort when isSame =>
                TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions),
            _ => TransactionDecision.Refuse(ErrorCode.InvalidTxnState),
        };
    }

    /// <summary>
    /// Handles EndTxn for a producer whose epoch is bumped after every transaction (KIP-890, part 2). The marker has
    /// the new epoch, so no write of the old epoch can follow it.
    /// </summary>
    /// <param name="fresh">An unused producer id, if one has been allocated.</param>
    public static TransactionDecision EndAndRenew(
        TransactionState? state, ProducerId producer, short epoch, bool commit, ProducerId? fresh, long now)
    {
        if (state is { Status: not (TransactionStatus.Ongoing or TransactionStatus.Empty) }
            && IsBehind(state, (producer, epoch)))
        {
            return Repeat(state, commit, fresh);
        }

        if (state is not null && MissedCommit(state, (producer, epoch)))
            return new TransactionDecision(commit ? ErrorCode.None : ErrorCode.InvalidTxnState, null);

        ErrorCode error = Check(state, producer, epoch);
        if (error != ErrorCode.None)
            return TransactionDecision.Refuse(error);
        if (state!.FindEnding() is not null)
            return TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions);

        bool isOpen = state.Status == TransactionStatus.Ongoing;
        if (!isOpen && commit)
            return TransactionDecision.Refuse(ErrorCode.InvalidTxnState);
        bool isExhausted = epoch >= LastEpochGiven;
        if (isExhausted && fresh is null)
            return NeedsProducerId;
        return TransactionDecision.Write(Prepare(state, (short)(epoch + 1), commit, now) with
        {
            LastEpoch = epoch,
            Next = isExhausted ? fresh!.Value : ProducerId.None,
            Number = isOpen ? state.Number : NextNumber(state, now),
        });
    }

    /// <summary>Aborts a transaction that has timed out. Returns null if none is open.</summary>
    public static TransactionState? TimeOut(TransactionState state, long now) =>
        state.Status == TransactionStatus.Ongoing ? Interrupt(state, now) : null;

    /// <summary>The state once every partition has its marker.</summary>
    public static TransactionState Complete(TransactionState state, long now) => state with
    {
        Producer = state.Heir.Producer,
        Epoch = state.Heir.Epoch,
        Previous = state.Next == ProducerId.None ? state.Previous : state.Producer,
        Next = ProducerId.None,
        Status = state.IsCommit ? TransactionStatus.CompleteCommit : TransactionStatus.CompleteAbort,
        Partitions = TransactionState.NoPartitions,
        UpdatedAt = now,
    };

    /// <summary>The state once every partition of <see cref="TransactionState.FindEnding"/> has its marker.</summary>
    public static TransactionState Ended(TransactionState state, long now) =>
        state.IsEnding ? Complete(state, now) : state with { Prior = null };

    /// <summary>Whether the id has no unfinished transaction, and was last updated before that time.</summary>
    public static bool IsUnused(TransactionState state, long before) =>
        state.Status != TransactionStatus.Ongoing && !state.IsEnding && state.UpdatedAt < before;

    public static TransactionDecision NeedsProducerId { get; } =
        new(ErrorCode.CoordinatorNotAvailable, null) { NeedsProducerId = true };

    private static TransactionState Begin(string id, ProducerId producer, int timeout, long now) => new(id)
    {
        Producer = producer,
        Epoch = 0,
        Timeout = timeout,
        Status = TransactionStatus.Empty,
        UpdatedAt = now,
    };

    // No producer holds the bumped epoch, and from the marker on, partitions reject writes with the old one.
    private static TransactionState Fence(TransactionState state, long now) =>
        Prepare(state, (short)(state.Epoch + 1), commit: false, now) with { LastEpoch = -1 };

    // No other producer has claimed the id, so this one may obtain the next epoch by aborting or by InitProducerId.
    private static TransactionState Interrupt(TransactionState state, long now) =>
        Fence(state, now) with { LastEpoch = state.Epoch, PresumedAfter = state.PresumedAfter };

    private static TransactionState Prepare(TransactionState state, short epoch, bool commit, long now) => state with
    {
        Status = commit ? TransactionStatus.PrepareCommit : TransactionStatus.PrepareAbort,
        Epoch = epoch,
        UpdatedAt = now,
        Reserved = null,
        PresumedAfter = -1,
    };

    private static long NextNumber(TransactionState state, long now) => Math.Max(now, state.Number + 1);

    /// <summary>The producer's epoch was bumped, but the producer has not received the new one.</summary>
    public static bool IsBehind(TransactionState state, (ProducerId Producer, short Epoch) had) =>
        had.Epoch >= 0 && had.Epoch == state.LastEpoch
        && had.Producer == (state.Epoch == 0 ? state.Previous : state.Producer);

    public static bool MissedCommit(TransactionState state, (ProducerId Producer, short Epoch) had) =>
        had.Epoch >= 0 && had == (state.Producer, state.PresumedAfter);

    private static TransactionDecision Repeat(TransactionState state, bool commit, ProducerId? fresh)
    {
        // A producer repeats only its own outcome, so the coordinator has aborted this commit's transaction.
        if (state.IsCommit != commit)
            return TransactionDecision.Refuse(commit ? ErrorCode.ProducerFenced : ErrorCode.InvalidTxnState);
        if (state.IsEnding)
            return TransactionDecision.Refuse(ErrorCode.ConcurrentTransactions);
        if (state.Epoch <= LastEpochGiven)
            return new TransactionDecision(ErrorCode.None, null);

        // An interrupted transaction used up the last epoch.
        return fresh is { } next
            ? TransactionDecision.Write(state with { Producer = next, Epoch = 0, Previous = state.Producer })
            : NeedsProducerId;
    }

    private static ErrorCode Check(TransactionState? state, ProducerId producer, short epoch)
    {
        // The new producer id takes effect once the transaction that exhausted the old id's epochs is complete.
        if (state is { IsEnding: true } && (producer, epoch) == state.Heir)
            return ErrorCode.None;
        if (state is null || state.Producer != producer)
            return ErrorCode.InvalidProducerIdMapping;
        return epoch == state.Epoch ? ErrorCode.None : ErrorCode.ProducerFenced;
    }
}
