using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups.Consumer.Log;

/// <param name="State">The default in a tombstone.</param>
internal sealed record StreamsStateRecord(string Group, StreamsState State) : ConsumerGroupRecord(Group)
{
    public override ConsumerGroup ApplyTo(ConsumerGroup group) => group with { Streams = State };
}
