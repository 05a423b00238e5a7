using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Server.Monitoring;
using Broker.Server.Routing.Requests;

namespace Broker.Server.Queues.Admin;

/// <summary>A queue or share group in a list. A count is null until it has been read.</summary>
/// <param name="Name">As the caller may see it.</param>
/// <param name="Group">A transient queue stands in as an empty group, whose coordinator is its owner.</param>
internal sealed record QueueRow(QueueImage Queue, QueueName Name, CoordinatedGroup Group)
{
    public string Id => Name.Id;

    /// <summary>The id of its own topic, or of the transient queue. Null for another share group.</summary>
    public TopicId? Store => Queue.Kind.OwnsTopic || Queue.Kind.IsInMemory ? Queue.Id : null;

    /// <summary>Whether the caller may see its counts. Describe on the cluster only lists a group.</summary>
    public required bool IsDescribable { get; init; }

    /// <summary>Its consumers are those that its leaders know, which leaves out unnamed HTTP workers.</summary>
    public QueueDepth? Depth { get; set; }

    /// <summary>Its group has been deleted since it was listed.</summary>
    public bool IsDeleted { get; set; }

    public string[]? Topics { get; set; }

    public long? DeadLetters { get; set; }

    public int? Members { get; set; }

    public int? Consumers { get; set; }

    public QueueSummary ToSummary() => new(Name, Group.State, Topics ?? [])
    {
        Members = Members,
        Consumers = Consumers,
        Backlog = Depth?.Backlog,
        InFlight = Depth?.Unacknowledged,
        Delayed = Depth?.Delayed,
        PendingDeadLetters = Depth?.PendingDeadLetters,
        DeadLetters = DeadLetters,
        OldestAgeMs = Depth?.OldestAgeMs,
    };
}
