using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Groups.State;

namespace Broker.Server.Transactions;

/// <summary>The state of a transactional id, as its latest record stores it.</summary>
internal sealed record TransactionState(string Id)
{
    public static readonly ImmutableSortedSet<TopicPartition> NoPartitions =
        ImmutableSortedSet.Create<TopicPartition>(ByTopic.Order);

    public required ProducerId Producer { get; init; }

    /// <summary>The epoch that may write now. During a fencing abort, no producer holds it.</summary>
    public required short Epoch { get; init; }

    /// <summary>
    /// The producer's epoch before its own last bump; -1 if the current epoch went to another producer. A retry with
    /// this epoch gets the same response.
    /// </summary>
    public short LastEpoch { get; init; } = -1;

    /// <summary>The previous producer id, whose epochs were exhausted; -1 if there was none.</summary>
    public ProducerId Previous { get; init; } = ProducerId.None;

    /// <summary>
    /// The producer id that takes over once the transaction that exhausted the epochs is complete; -1 if the id stays.
    /// </summary>
    public ProducerId Next { get; init; } = ProducerId.None;

    /// <summary>The transaction timeout in milliseconds.</summary>
    public required int Timeout { get; init; }

    public required TransactionStatus Status { get; init; }

    /// <summary>The partitions in the transaction, each of which needs its marker.</summary>
    public ImmutableSortedSet<TopicPartition> Partitions { get; init; } = NoPartitions;

    /// <summary>Unix milliseconds.</summary>
    public required long UpdatedAt { get; init; }

    /// <summary>
    /// Identifies the latest transaction: its start time in Unix milliseconds, raised if necessary to exceed the
    /// previous number. -1 before the first transaction.
    /// </summary>
    public long Number { get; init; } = -1;

    /// <summary>
    /// The previous transaction in its prepared state, if this one began before all its markers were written. It has
    /// the same producer id and epoch. This transaction cannot end until those markers are written.
    /// </summary>
    public TransactionState? Prior { get; init; }

    /// <summary>
    /// Lets the next transaction write to these partitions without a record of its own. Only a PrepareCommit record
    /// stores it, and any other record gives it up.
    /// </summary>
    public Reservation? Reserved { get; init; }

    /// <summary>
    /// The epoch whose commit made a reservation that a successor then took for an open transaction, or -1. The
    /// producer may still repeat that commit, even after the presumed transaction has timed out.
    /// </summary>
    public short PresumedAfter { get; init; } = -1;

    /// <summary>
    /// The id has the form of a <see cref="CheckpointId"/>, but a producer has begun a second transaction with it, so
    /// it is never evicted.
    /// </summary>
    public bool IsReused { get; init; }

    /// <summary>When this producer's last transaction began, in Unix milliseconds; -1 if it has begun none.</summary>
    public long StartTime => Status == TransactionStatus.Empty ? -1 : Number;

    /// <summary>The producer id and epoch to use for the next transaction.</summary>
    public (ProducerId Producer, short Epoch) Heir => Next == ProducerId.None ? (Producer, Epoch) : (Next, (short)0);

    public bool IsEnding => Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;

    public bool IsCommit => Status is TransactionStatus.PrepareCommit or TransactionStatus.CompleteCommit;

    /// <summary>The decided transaction that still needs its markers, if any.</summary>
    public TransactionState? FindEnding() => IsEnding ? this : Prior;
}

/// <param name="Number">The number that the next transaction will have.</param>
internal sealed record Reservation(long Number, ImmutableSortedSet<TopicPartition> Partitions);
