using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Calls;

/// <summary>One result per partition of a call. Dispose a read's or receive's result promptly, and once.</summary>
internal sealed class RoutedResult(PartResult[] parts) : IDisposable
{
    public PartResult[] Parts => parts;

    /// <summary>Holds the bytes of the records.</summary>
    public IDisposable? Owner { get; set; }

    /// <summary>The same outcome for each partition of the call.</summary>
    public static RoutedResult Of(RoutedCall call, ErrorCode error, string? message = null) =>
        new(Array.ConvertAll(call.Partitions, each => new PartResult(each.Partition, error, message)));

    public void Dispose() => Owner?.Dispose();
}

/// <param name="Error">
/// LEADER_NOT_AVAILABLE means that the call had no effect, and NETWORK_EXCEPTION that its response is missing.
/// </param>
internal sealed record PartResult(int Index, ErrorCode Error, string? Message = null)
{
    /// <summary>
    /// The base offset of a write, the offset looked up, the first offset that a read can return, or the offset of a
    /// received record that the session must hold alone.
    /// </summary>
    public long Offset { get; init; } = -1;

    /// <summary>The end of the log at the read's isolation level, or a described group's member count.</summary>
    public long End { get; init; } = -1;

    /// <summary>The offsets that a receive locked, or that a browse found unfinished.</summary>
    public IReadOnlyList<AcquiredRange> Ranges { get; init; } = [];

    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];

    /// <summary>Each piece holds whole batches.</summary>
    public RecordBytes Records { get; init; }

    /// <summary>There are records to return once they have been downloaded from remote storage.</summary>
    public bool IsDownloading { get; init; }

    public int LockDurationMs { get; init; }

    /// <summary>The producer id and epoch of the next transaction.</summary>
    public TransactionClaim? Transaction { get; init; }

    public string[] Topics { get; init; } = [];

    /// <summary>Whether an earlier attempt of the call had an unknown outcome.</summary>
    public bool WasUncertain { get; init; }

    public bool IsUncertain => WasUncertain || Error is ErrorCode.RequestTimedOut or ErrorCode.NetworkException
        or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.UnknownServerError;

    /// <summary>A leader that does not know a topic or partition has older metadata than the calling broker.</summary>
    public bool IsRetriable => Error is ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderOrFollower
        or ErrorCode.RequestTimedOut or ErrorCode.NetworkException or ErrorCode.NotEnoughReplicas
        or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.KafkaStorageError or ErrorCode.OffsetNotAvailable
        or ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition or ErrorCode.NotCoordinator
        or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress
        or ErrorCode.ConcurrentTransactions;

    public RouteError? Failure => Error == ErrorCode.None
        ? null
        : new RouteError(Error, Message ?? ErrorText.MessageFor(Error)) { MayHaveSucceeded = IsUncertain };
}
