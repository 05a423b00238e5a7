using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Server.Controller.Balancing;

namespace Broker.Server.Controller.Messages;

internal enum ControllerStatus
{
    Done,

    /// <summary>Nothing was changed: retry at the leader.</summary>
    NotLeader,

    /// <summary>The change was proposed, but the leadership ended before its outcome was known. Retry.</summary>
    Unknown,

    /// <summary>The planner rejected the request, for the attached reason.</summary>
    Refused,

    /// <summary>The leader does not know this process: it must register first.</summary>
    RegisterFirst,
}

/// <summary>The metadata leader's response.</summary>
internal sealed record ControllerReply(ControllerStatus Status)
{
    /// <summary>The caller waits until it has applied this metadata index, so that it sees its own change.</summary>
    public long Index { get; init; }

    public Refusal? Refusal { get; init; }

    /// <summary>One result per requested item, in order.</summary>
    public ImmutableArray<TopicAnswer> Topics { get; init; } = [];

    public long FirstProducerId { get; init; }

    public int ProducerIds { get; init; }

    public BalancerReport? Balancer { get; init; }
}
