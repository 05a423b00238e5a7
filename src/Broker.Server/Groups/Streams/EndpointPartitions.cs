using Broker.Model;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>The input partitions whose state an instance has, with which members route interactive queries.</summary>
internal sealed record EndpointPartitions(UserEndpoint Endpoint, TopicPartition[] Active, TopicPartition[] Standby)
{
    /// <summary>One entry for all threads of an instance, because clients keep only an endpoint's last entry.</summary>
    public static EndpointPartitions[] Of(ConsumerGroup group) =>
    [
        .. AssignmentsOf(group).GroupBy(each => each.Endpoint, each => each.Tasks, (endpoint, threads) =>
        {
            var byRole = threads.SelectMany(tasks => tasks).ToLookup(TaskIds.IsActive);
            TopologyLayout layout = group.Layout!;
            return new EndpointPartitions(
                endpoint, [.. layout.InputsOf(byRole[true])], [.. layout.InputsOf(byRole[false])]);
        }),
    ];

    /// <summary>Increments the endpoint epoch if a round may have changed the result of <see cref="Of"/>.</summary>
    public static ConsumerGroup Track(ConsumerGroup before, ConsumerGroup after)
    {
        if (ReferenceEquals(before, after) || after.Members.IsEmpty)
            return after;
        bool isChanged = !AssignmentsOf(before).SequenceEqual(AssignmentsOf(after))
            || (before.Topics != after.Topics && AssignmentsOf(after).Any());
        return isChanged
            ? after with { Streams = after.Streams with { EndpointEpoch = before.Streams.EndpointEpoch + 1 } }
            : after;
    }

    private static IEnumerable<(UserEndpoint Endpoint, PartitionSet Tasks)> AssignmentsOf(ConsumerGroup group) =>
        group.Members.Values.Where(member => member.Subscription.Process?.Endpoint is not null)
            .Select(member => (member.Subscription.Process!.Endpoint!, member.Current.Assigned));
}
