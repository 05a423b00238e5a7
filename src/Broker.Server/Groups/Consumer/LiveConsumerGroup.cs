using System.Collections.Immutable;
using Broker.Server.Timing;

namespace Broker.Server.Groups.Consumer;

/// <summary>A group that has members, or may soon have some: what only its coordinator knows of it.</summary>
internal sealed class LiveConsumerGroup(string id, TimeSpan sessionTimeout, Action<LiveConsumerGroup> due) : Deadline
{
    public string Id { get; } = id;

    public Sessions Sessions { get; } = new(sessionTimeout);

    /// <summary>Heartbeats that come while a round is being written are decided on together, in the next.</summary>
    public Queue<(HeartbeatAsk Ask, Action<HeartbeatAnswer> Answer)> Waiting { get; } = new();

    /// <summary>A round is on its way into the log: the table has the group as it was before it.</summary>
    public bool IsWriting { get; set; }

    /// <summary>That has been taking so long that nobody waits for it any more.</summary>
    public bool IsStuck { get; set; }

    /// <summary>As it comes from the classic protocol, until the round that writes it; null: it does not.</summary>
    public ConsumerGroup? Moved { get; set; }

    /// <summary>The topics of the cluster by which the work was shared out; null: by another coordinator.</summary>
    public ImmutableSortedDictionary<string, TopicShape>? Seen { get; set; }

    /// <summary>The time for which its deadline is set; null: it is not.</summary>
    public TimeSpan? ArmedFor { get; set; }

    protected internal override void Expired() => due(this);
}
