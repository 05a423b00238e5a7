using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>A queue under the name by which exchanges and AMQP 0-9-1 clients know it.</summary>
[MessagePackObject]
internal sealed record QueueDeclaration(
    [property: Key(0)] string VirtualHost,
    [property: Key(1)] string Name,
    [property: Key(2)] bool IsDurable = true,
    [property: Key(3)] bool IsAutoDelete = false,
    [property: Key(4)] FieldTable Arguments = default) : TopologyRecord
{
    /// <summary>The id of its topic, or a random one if it is transient. A new queue never has an old id.</summary>
    [Key(5)]
    public TopicId Id { get; init; }

    /// <summary>The name of its topic and share group. A transient queue has neither, but ACLs use this name.</summary>
    [Key(6)]
    public string Topic { get; init; } = "";

    /// <summary>The broker that has a transient queue in memory; otherwise none.</summary>
    [Key(7)]
    public BrokerId Owner { get; init; } = BrokerId.None;

    [Key(8)]
    public ProcessIncarnation Process { get; init; }

    /// <summary>The connection to <see cref="Process"/> that owns an exclusive queue; otherwise 0.</summary>
    [Key(9)]
    public long Connection { get; init; }

    /// <summary>The user whom the metadata budget charges.</summary>
    [Key(10)]
    public string? Principal { get; init; }

    /// <summary>With a dead-letter exchange: the declaring user, with address and roles.</summary>
    [Key(11)]
    public string Creator { get; init; } = "";

    /// <summary>Arguments from an operator, which a client's declaration need not repeat.</summary>
    [Key(12)]
    public FieldTable Policy { get; init; }

    /// <summary>Another protocol created the queue, so this declaration is derived and not stored.</summary>
    [IgnoreMember]
    public bool IsNative { get; init; }

    [IgnoreMember]
    public bool IsExclusive => Connection != 0;

    [IgnoreMember]
    public QueueArguments Settings => new(Arguments, Policy) { Applied = Applied };

    /// <summary>Set in the image, and not stored with the declaration.</summary>
    [IgnoreMember]
    internal AppliedPolicies? Applied { get; init; }

    /// <summary>Set in the image, and not stored with the declaration. Null for none.</summary>
    [IgnoreMember]
    internal QueueOverrides? Overrides { get; init; }

    /// <summary>As in RabbitMQ, a queue that cannot be a quorum queue is classic whatever the default.</summary>
    [IgnoreMember]
    internal bool TakesDefaultType =>
        IsDurable && !IsAutoDelete && !this.Kind.RoutesWhenDue && Settings[QueueArguments.TypeArgument].IsMissing;

    public override string ToString() => TopologyNames.OfQueue(VirtualHost, Name);
}
