using System.Collections.Immutable;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Transactions.Rules;

// What may follow what:
//   (nothing)            → Empty                          a producer's first InitProducerId
//   Empty, Complete*     → Empty                          InitProducerId: the next epoch, or a new id
//   Empty, Complete*     → Ongoing                        the first partition is added
//   Prepare*             → Ongoing, with a prior          the same, before all markers are written
//   Ongoing              → Ongoing                        one more partition
//   Ongoing              → PrepareCommit, PrepareAbort    EndTxn
//   Ongoing              → PrepareAbort, next epoch       InitProducerId, or its time is over: the old epoch is fenced
//   PrepareCommit        → CompleteCommit                 all partitions have their markers
//   PrepareAbort         → CompleteAbort
//   Empty, Complete*     → PrepareAbort, next epoch       a producer that renews its epoch has begun nothing
//   Empty, Complete*     → (nothing)                      unused for too long
// Nothing else. What is prepared is done: neither a request nor a timeout changes it. A transaction with a prior does
// not end, or its marker could overtake the prior's.

/// <summary>
/// Decides about transactions: pure functions of what the last record says, of the request and of the time. Error codes
/// are Kafka's for the newest versions of its requests.
/// </summary>
internal static class TransactionRules
{
    /// <summary>The last epoch that a producer is given; the one behind it is left to fence it.</summary>
    public const short LastEpochGiven = short.MaxValue - 1;

    /// <summary>A producer wants to begin, or to go on after an error.</summary>
    /// <param name="state">Null: nothing is known of the id.</param>
    /// <param name="expected">What the producer has been given, if it has been given something.</param>
    /// <param name="fresh">A new id, if there is one at hand.</param>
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
            return new TransactionDecision(ErrorCode.None, null);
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
        });
    }

    /// <summary>Markers are ordered for each producer id, so a new id waits for the old one's.</summary>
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

    /// <summary>Whether a producer may write to a partition in the transaction that is open; changes nothing.</summary>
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
    /// The same for a producer that goes on with another epoch after every transaction (KIP-890, part 2): the marker
    /// has the new one, and from then on nothing of the old one can be appended anywhere.
    /// </summary>
    /// <param name="fresh">A new id, if there is one at hand.</param>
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

    /// <summary>The time of a transaction is over; null if there is none to end.</summary>
    public static TransactionState? TimeOut(TransactionState state, long now) =>
        state.Status == TransactionStatus.Ongoing ? Interrupt(state, now) : null;

    /// <summary>Every partition has its marker.</summary>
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

    /// <summary>Every partition of <see cref="TransactionState.FindEnding"/> has its marker.</summary>
    public static TransactionState Ended(TransactionState state, long now) =>
        state.IsEnding ? Complete(state, now) : state with { Prior = null };

    /// <summary>Whether an id is unused since a time.</summary>
    public static bool IsUnused(TransactionState state, long before) =>
        state.Status != TransactionStatus.Ongoing && !state.IsEnding && state.UpdatedAt < before;

    private static TransactionDecision NeedsProducerId { get; } =
        new(ErrorCode.CoordinatorNotAvailable, null) { NeedsProducerId = true };

    private static TransactionState Begin(string id, ProducerId producer, int timeout, long now) => new(id)
    {
        Producer = producer,
        Epoch = 0,
        Timeout = timeout,
        Status = TransactionStatus.Empty,
        UpdatedAt = now,
    };

    // The next epoch is nobody's: whoever writes with the one that was given is refused from the marker on.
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

    // It has been given its next epoch, and has not heard of it.
    private static bool IsBehind(TransactionState state, (ProducerId Producer, short Epoch) had) =>
        had.Epoch >= 0 && had.Epoch == state.LastEpoch
        && had.Producer == (state.Epoch == 0 ? state.Previous : state.Producer);

    private static bool MissedCommit(TransactionState state, (ProducerId Producer, short Epoch) had) =>
        had.Epoch >= 0 && had == (state.Producer, state.PresumedAfter);

    private static TransactionDecision Repeat(TransactionState state, bool commit, ProducerId? fresh)
    {
        if (state.IsCommit != commit)
            return TransactionDecision.Refuse(ErrorCode.InvalidTxnState);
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
        // Its new id is in force once the transaction that used up the old one is complete.
        if (state is { IsEnding: true } && (producer, epoch) == state.Heir)
            return ErrorCode.None;
        if (state is null || state.Producer != producer)
            return ErrorCode.InvalidProducerIdMapping;
        return epoch == state.Epoch ? ErrorCode.None : ErrorCode.ProducerFenced;
    }
}
