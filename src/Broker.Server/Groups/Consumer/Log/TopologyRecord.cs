using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Topology">The topology, which makes the group a streams group; null in a tombstone.</param>
internal sealed record TopologyRecord(string Group, Topology? Topology) : ConsumerGroupRecord(Group)
{
    public override ConsumerGroup ApplyTo(ConsumerGroup group) => group with { Topology = Topology };
}
