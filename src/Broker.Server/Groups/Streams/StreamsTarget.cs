using System.Collections.Immutable;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>What a round of a streams group needs to know of the configs and the time.</summary>
/// <param name="IsDelayed">The initial rebalance delay has not passed.</param>
internal readonly record struct StreamsPolicy(int MaxSize, int StandbyReplicas, bool IsDelayed);

/// <summary>Keeps the epoch and target assignment of a streams group in step with its members and topics.</summary>
internal static class StreamsTarget
{
    public static ConsumerGroup Update(
        ConsumerGroup group, KnownTopics topics, bool areMembersNew, bool areTopicsNew, StreamsPolicy policy)
    {
        if (group.Members.IsEmpty)
        {
            int last = group.Epoch + (areMembersNew ? 1 : 0);
            return group with { Epoch = last, TargetEpoch = last, Topics = ConsumerGroup.NoTopics, Streams = default };
        }

        var shapes = areMembersNew || areTopicsNew ? ShapesOf(group, topics) : group.Topics;
        if (areMembersNew || shapes != group.Topics || policy.StandbyReplicas != group.Streams.StandbyReplicas)
        {
            StreamsState state = group.Streams with { StandbyReplicas = policy.StandbyReplicas };
            group = group with { Epoch = group.Epoch + 1, Topics = shapes, Streams = state };
        }

        if (group.Epoch == group.TargetEpoch || policy.IsDelayed)
            return group;
        foreach ((ConsumerMember member, PartitionSet target) in StickyAssignor.Assign(group))
        {
            if (!target.Equals(member.Target))
                group = group.With(member with { Target = target });
        }

        return group with { TargetEpoch = group.Epoch };
    }

    /// <returns>The group's own instance if nothing has changed.</returns>
    private static ImmutableSortedDictionary<string, TopicShape> ShapesOf(ConsumerGroup group, KnownTopics topics)
    {
        var shapes = ConsumerGroup.NoTopics.AddRange(group.Topology!.TopicNames.Where(topics.Shapes.ContainsKey)
            .Select(name => KeyValuePair.Create(name, topics.Shapes[name])));
        return shapes.SequenceEqual(group.Topics) ? group.Topics : shapes;
    }
}
