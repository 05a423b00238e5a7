using System.Collections.Immutable;

namespace Broker.Server.Groups.Consumer.Log;

/// <param name="Topics">The subscribed topics; empty in a tombstone.</param>
internal sealed record TopicsRecord(string Group, ImmutableSortedDictionary<string, TopicShape> Topics)
    : ConsumerGroupRecord(Group)
{
    public override ConsumerGroup ApplyTo(ConsumerGroup group) => group with { Topics = Topics };
}
