using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>The values are Kafka's.</summary>
internal enum StreamsStatusCode : sbyte
{
    StaleTopology = 0,
    MissingSourceTopics = 1,
    IncorrectlyPartitionedTopics = 2,
    MissingInternalTopics = 3,
    ShutdownApplication = 4,
    AssignmentDelayed = 5,
}

/// <summary>A condition that every heartbeat response reports while it holds.</summary>
internal sealed record StreamsStatus(StreamsStatusCode Code, string Detail)
{
    public static IEnumerable<StreamsStatus> Of(ConsumerGroup group, string member)
    {
        int? epoch = group.Members.GetValueOrDefault(member)?.Subscription.Process?.TopologyEpoch;
        if (epoch < group.Topology!.Epoch)
        {
            yield return new(
                StreamsStatusCode.StaleTopology,
                $"The member has topology epoch {epoch}, and the group has {group.Topology.Epoch}. Upgrade it.");
        }

        if (group.Epoch > group.TargetEpoch)
        {
            yield return new(
                StreamsStatusCode.AssignmentDelayed, "Tasks are assigned after streams.initial.rebalance.delay.ms.");
        }

        if (group.Layout!.Problem is { } problem)
            yield return problem;
        if (ShutdownOf(group) is { } shutdown)
            yield return shutdown;
    }

    public static StreamsStatus? ShutdownOf(ConsumerGroup group) => group.Streams.ShutdownRequester is { } member
        ? new(
            StreamsStatusCode.ShutdownApplication,
            $"Member {member} requested the shutdown of the application. It can start again once the group is empty.")
        : null;
}
