using Broker.Model;
using Broker.Protocol;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>One request to the leader of some partitions of a topic. A coordinator is the leader of its log.</summary>
/// <param name="Caller">Its cancellation ends a wait for records. The call still returns a result.</param>
/// <param name="Partitions">The offsets are 0 unless the operation defines them.</param>
internal abstract record RoutedCall(CallKind Kind, CallContext Caller, TopicId Topic, ReadPosition[] Partitions)
{
    public CallKind Kind { get; } = Kind;

    /// <summary>
    /// The broker that owns the transient queue whose id is the topic; null for a real topic. In a call that was
    /// received from a peer, it is <see cref="BrokerId.None"/>.
    /// </summary>
    public BrokerId? Owner { get; init; }

    public int Partition => Partitions[0].Partition;

    /// <summary>An owner has declared its queue itself, so its metadata cannot be the older one.</summary>
    public bool MayRepeat(PartResult part) =>
        part.IsRetriable && (Owner is null || part.Error != ErrorCode.UnknownTopicOrPartition);
}

/// <summary>A received call of an unknown kind, or without a required field. It gets UNSUPPORTED_VERSION.</summary>
internal sealed record UnsupportedCall(CallKind Kind, CallContext Caller, TopicId Topic, ReadPosition[] Partitions)
    : RoutedCall(Kind, Caller, Topic, Partitions);
