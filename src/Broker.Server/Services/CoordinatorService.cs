using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Partitions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Locates group and transaction coordinators, creating their topics on first use. Thread-safe.</summary>
internal sealed class CoordinatorService(
    IClusterView cluster, PartitionFinder finder, CoordinatorTopics topics, Authorizer authorizer, TimeProvider time)
{
    /// <param name="type">Group or transactional id.</param>
    /// <param name="search">The leader search of the client's connection, if there is one.</param>
    /// <returns>One location per key, in order.</returns>
    public async ValueTask<CoordinatorLocation[]> FindAsync(
        CallContext call, AclResourceType type, IReadOnlyList<string> keys, LeaderSearch? search = null)
    {
        (ErrorCode Code, string? Message)?[] denials =
            [.. keys.Select(key => authorizer.Denial(call, AclOperation.Describe, new Resource(type, key)))];
        (TopicImage? topic, string? reason) = denials.Any(denial => denial is null)
            ? await (type == AclResourceType.Group ? topics.Offsets : topics.Transactions).EnsureAsync()
            : default;
        if (topic is not null)
            await cluster.SettleAsync([topic], call.Cancellation);

        // Not at once: a consumer with a manual assignment asks too, and can read here without a coordinator.
        bool needsOtherBroker = topic is null && cluster.MayMissChanges && search?.Continue(time) > 0;
        return [.. keys.Select(Locate)];

        CoordinatorLocation Locate(string key, int i)
        {
            if (denials[i] is { } denial)
                return new(denial.Code, denial.Message);
            if (topic is null)
                return new(ErrorCode.CoordinatorNotAvailable, reason) { NeedsOtherBroker = needsOtherBroker };

            int index = KeyPartitions.Of(key, topic.Partitions.Count);
            if (search?.Next(PossibleCoordinators(topic, index), time) is { Leader: var next }
                && finder.TryFindAddress(next, call.Listener, out NodeAddress candidate))
            {
                return new(ErrorCode.None, null) { Node = next, Address = candidate.Address };
            }

            if (finder.TryFindNewest(topic, index, call.Listener, out LeaderView leader, out NodeAddress node))
                return new(ErrorCode.None, null) { Node = leader.Leader, Address = node.Address };

            return new(
                ErrorCode.CoordinatorNotAvailable, $"Partition {index} of {topic.Name} has no leader at the moment.");
        }
    }

    // The other side of a split may have moved the replicas to any of its brokers. A former replica cannot redirect the
    // client, because NOT_COORDINATOR names no successor.
    private LeaderView[] PossibleCoordinators(TopicImage topic, int index)
    {
        if (cluster.PossibleLeaders(topic, index) is not [var first, ..] replicas)
            return [];

        IReadOnlyList<BrokerId> beyond = cluster.BeyondSplit;
        return [.. replicas.Union(beyond.Select(broker => first with { Leader = broker }))
            .OrderByDescending(each => beyond.Contains(each.Leader))];
    }
}

internal sealed record CoordinatorLocation(ErrorCode Error, string? Message)
{
    public BrokerId Node { get; init; } = BrokerId.None;

    public HostAndPort Address { get; init; } = new("", -1);

    /// <summary>This broker cannot create the coordinators' topic, or learn of it, but another one may.</summary>
    public bool NeedsOtherBroker { get; init; }
}
