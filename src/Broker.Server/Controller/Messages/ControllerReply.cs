using System.Collections.Immutable;
using System.Text.Json.Serialization;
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

/// <summary>What a committed request waits for, the longest wait first. The numbers are sent to brokers.</summary>
internal enum PeerWait
{
    /// <summary>Every broker has applied it or lost its <see cref="ImageLease"/>, and so uses no old rule.</summary>
    Leases,

    /// <summary>The connected brokers have applied it, so none serves by a deleted queue, old ACLs or limits.</summary>
    Connected,
    None,
}

/// <summary>The metadata leader's response.</summary>
internal sealed record ControllerReply(ControllerStatus Status)
{
    /// <summary>The caller waits until it has applied this metadata index, so that it sees its own change.</summary>
    public long Index { get; init; }

    /// <summary>A metadata leader of 1.4.0 sends none, which means the longest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public PeerWait Wait { get; init; }

    public Refusal? Refusal { get; init; }

    /// <summary>One result per requested item, in order.</summary>
    public ImmutableArray<TopicAnswer> Topics { get; init; } = [];

    public long FirstProducerId { get; init; }

    public int ProducerIds { get; init; }

    public BalancerReport? Balancer { get; init; }
}
