using Broker.Model;
using Broker.Protocol;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Calls;

/// <summary>
/// One result per partition of a call. Each has the type of the call's operation, also with an error. Dispose a read's
/// or receive's result promptly, and once.
/// </summary>
internal sealed class RoutedResult(PartResult[] parts) : IDisposable
{
    public PartResult[] Parts => parts;

    /// <summary>Holds the bytes of the records.</summary>
    public IDisposable? Owner { get; set; }

    /// <summary>The same outcome for each partition of the call.</summary>
    public static RoutedResult Of(RoutedCall call, ErrorCode error, string? message = null) => new(Array.ConvertAll(
        call.Partitions, each => ResultFields.None.ToResult(call.Kind, each.Partition, error, message)));

    public void Dispose() => Owner?.Dispose();
}

/// <summary>The outcome in one partition. An operation that returns more has a subtype, beside its call.</summary>
/// <param name="Error">
/// LEADER_NOT_AVAILABLE means that the call had no effect, and NETWORK_EXCEPTION that its response is missing.
/// </param>
internal record PartResult(int Index, ErrorCode Error, string? Message = null)
{
    /// <summary>Only a write has one. Its subject is not sent to a peer.</summary>
    public ErrorCause? Cause { get; init; }

    /// <summary>Whether an earlier attempt of the call had an unknown outcome.</summary>
    public bool WasUncertain { get; init; }

    public bool IsUncertain => WasUncertain || RouteError.IsUncertain(Error);

    /// <summary>A leader that does not know a topic or partition has older metadata than the calling broker.</summary>
    public bool IsRetriable => Error is ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderOrFollower
        or ErrorCode.RequestTimedOut or ErrorCode.NetworkException or ErrorCode.NotEnoughReplicas
        or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.KafkaStorageError or ErrorCode.OffsetNotAvailable
        or ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition or ErrorCode.NotCoordinator
        or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress
        or ErrorCode.ConcurrentTransactions;

    public RouteError? Failure => RouteError.Of(new(Error, Message) { Cause = Cause }, WasUncertain);
}
