using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Groups.State;

namespace Broker.Server.Transactions;

/// <summary>What the last record of a transactional id says of it.</summary>
internal sealed record TransactionState(string Id)
{
    public static readonly ImmutableSortedSet<TopicPartition> NoPartitions =
        ImmutableSortedSet.Create<TopicPartition>(ByTopic.Order);

    public required ProducerId Producer { get; init; }

    /// <summary>Of the producer that may write now; while an abort that fences is under way, none may.</summary>
    public required short Epoch { get; init; }

    /// <summary>
    /// What the producer had before it asked for the epoch that it has; -1 if that was given to another one. Asked for
    /// again with it, the answer is the same.
    /// </summary>
    public short LastEpoch { get; init; } = -1;

    /// <summary>The id whose epochs were used up; -1 if there was none.</summary>
    public ProducerId Previous { get; init; } = ProducerId.None;

    /// <summary>
    /// The id with which the producer goes on once the transaction that used up the epochs is complete; -1 where it
    /// keeps its own.
    /// </summary>
    public ProducerId Next { get; init; } = ProducerId.None;

    /// <summary>Milliseconds.</summary>
    public required int Timeout { get; init; }

    public required TransactionStatus Status { get; init; }

    /// <summary>All that hold a part of it, and have to get its marker.</summary>
    public ImmutableSortedSet<TopicPartition> Partitions { get; init; } = NoPartitions;

    /// <summary>Unix milliseconds.</summary>
    public required long UpdatedAt { get; init; }

    /// <summary>
    /// The number of the last transaction: Unix milliseconds of its beginning, and greater than that of the one before
    /// whatever the clock says. -1 if there was none yet.
    /// </summary>
    public long Number { get; init; } = -1;

    /// <summary>
    /// The previous transaction as it was prepared, if this one began before all its markers were written. It has the
    /// same producer and epoch. This one cannot end until then.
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

    /// <summary>When this producer's last transaction began, in Unix milliseconds; -1 if it has begun none.</summary>
    public long StartTime => Status == TransactionStatus.Empty ? -1 : Number;

    /// <summary>As whom the producer goes on.</summary>
    public (ProducerId Producer, short Epoch) Heir => Next == ProducerId.None ? (Producer, Epoch) : (Next, (short)0);

    public bool IsEnding => Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;

    public bool IsCommit => Status is TransactionStatus.PrepareCommit or TransactionStatus.CompleteCommit;

    /// <summary>The decided transaction that still needs its markers, if any.</summary>
    public TransactionState? FindEnding() => IsEnding ? this : Prior;
}

/// <param name="Number">The number that the next transaction will have.</param>
internal sealed record Reservation(long Number, ImmutableSortedSet<TopicPartition> Partitions);
