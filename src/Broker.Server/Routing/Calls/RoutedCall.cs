using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Server.Security;

namespace Broker.Server.Routing.Calls;

/// <summary>The numbers are part of the peer protocol.</summary>
internal enum CallKind : sbyte
{
    Produce = 1,
    DeadLetters = 2,
    ListOffsets = 3,
    Read = 4,
    Browse = 5,
    Receive = 6,
    Subscribe = 7,
    Acknowledge = 8,
    ReleaseLocks = 9,
    InitTransaction = 10,
    EndTransaction = 11,
    DescribeGroup = 12,
    DeleteGroup = 13,

    /// <summary>The offset in the call is the expected end of the log.</summary>
    AppendSchemas = 14,
}

/// <summary>One request to the leader of some partitions of a topic. A coordinator is the leader of its log.</summary>
/// <param name="Caller">Its cancellation ends a wait for records. The call still returns a result.</param>
/// <param name="Partitions">The offset is where a read starts, or the timestamp to look up.</param>
internal sealed record RoutedCall(CallKind Kind, CallContext Caller, TopicId Topic, ReadPosition[] Partitions)
{
    public string Group { get; init; } = "";

    /// <summary>The share group member.</summary>
    public Guid Holder { get; init; }

    /// <summary>The locks last until <see cref="CallKind.ReleaseLocks"/> or the end of the lane.</summary>
    public bool HoldsLocks { get; init; }

    public bool ReadCommitted { get; init; }

    public bool Commits { get; init; }

    public int MaxRecords { get; init; }

    public int MaxBytes { get; init; }

    /// <summary>How long to wait for records, or the timeout of a new transaction.</summary>
    public TimeSpan Wait { get; init; }

    public IReadOnlyList<Acknowledgement> Acknowledgements { get; init; } = [];

    public TransactionClaim? Transaction { get; init; }

    /// <summary>The caller holds its buffer until the call returns.</summary>
    public ProduceBatch? Batch { get; init; }

    /// <summary>Takes ownership of a result that arrives after the call was abandoned. Not serialized.</summary>
    public Action<RoutedResult>? Unclaimed { get; init; }

    public int Partition => Partitions[0].Partition;
}
