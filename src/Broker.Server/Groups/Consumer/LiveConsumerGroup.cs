using Broker.Server.Timing;

namespace Broker.Server.Groups.Consumer;

/// <summary>The coordinator's in-memory state of a group that has members or pending heartbeats.</summary>
internal sealed class LiveConsumerGroup(string id, TimeSpan sessionTimeout, Action<LiveConsumerGroup> due) : Deadline
{
    public string Id { get; } = id;

    public Sessions Sessions { get; } = new(sessionTimeout);

    public PatternAccess Access => field ??= new(Sessions);

    /// <summary>Heartbeats that arrive while a round is being written. The next round handles them together.</summary>
    public Queue<(HeartbeatArgs Ask, Action<HeartbeatResult> Answer)> Waiting { get; } = new();

    /// <summary>A round's records are in flight, and the table still has the state from before that round.</summary>
    public bool IsWriting { get; set; }

    /// <summary>The write has timed out but may still commit. Heartbeats fail until it ends.</summary>
    public bool IsStuck { get; set; }

    /// <summary>The state converted from a classic group, until a round writes it. Otherwise null.</summary>
    public ConsumerGroup? Moved { get; set; }

    /// <summary>The topic metadata of the last successful round. Null makes the next one check the topics.</summary>
    public IReadOnlyDictionary<string, TopicShape>? Seen { get; set; }

    /// <summary>The end of a streams group's initial rebalance delay. A new coordinator does not delay.</summary>
    public TimeSpan DelayEnd { get; set; }

    /// <summary>When the timer fires, or null if it is not set.</summary>
    public TimeSpan? ArmedFor { get; set; }

    protected internal override void Expired() => due(this);
}
