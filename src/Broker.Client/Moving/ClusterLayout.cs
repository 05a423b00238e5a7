using System.Collections.Immutable;
using Broker.Client.Disks;
using Broker.Model;
using Broker.Model.Balancing;
using Broker.Protocol.Messages;

namespace Broker.Client.Moving;

/// <summary>The input of <see cref="RebalancePlan"/>: the brokers, and the placement and size of replicas.</summary>
internal sealed record ClusterLayout
{
    /// <summary>The live brokers.</summary>
    public required IReadOnlyList<BrokerDescription> Brokers { get; init; }

    /// <summary>The draining brokers, which get no new replicas.</summary>
    public required IReadOnlySet<BrokerId> Draining { get; init; }

    /// <summary>All topics.</summary>
    public required IReadOnlyList<TopicDescription> Topics { get; init; }

    /// <summary>The reassignments in progress.</summary>
    public required IReadOnlyList<ReassignmentDescription> Moves { get; init; }

    /// <summary>The brokers' disk usage.</summary>
    public required DiskSurvey Disks { get; init; }

    /// <summary>The partitions that were placed manually. A rebalance leaves them.</summary>
    public IReadOnlySet<TopicPartition> Pinned { get; init; } = ImmutableHashSet<TopicPartition>.Empty;

    /// <summary>The brokers in maintenance mode, which keep their replicas and get no more.</summary>
    public IReadOnlySet<BrokerId> InMaintenance { get; init; } = ImmutableHashSet<BrokerId>.Empty;

    /// <summary>The effective <c>leader.racks</c> of each topic that has any, the most preferred first.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> LeaderRacks { get; init; } =
        ImmutableDictionary<string, IReadOnlyList<string>>.Empty;

    /// <summary>A rebalance moves replicas off a disk that is fuller than this fraction. Default 0.8.</summary>
    public double DiskThreshold { get; init; } = BalanceLimits.Default.DiskThreshold;

    /// <summary>Whether every live broker reported its disk usage. If not, plans ignore sizes.</summary>
    public bool AreSizesKnown => Brokers.All(broker => Disks.Disks.ContainsKey(broker.Id));

    /// <summary>Brokers that have replicas and are not alive, ascending.</summary>
    public IReadOnlyList<BrokerId> Gone =>
    [
        .. Topics.SelectMany(topic => topic.Partitions).SelectMany(partition => partition.Replicas).Distinct()
            .Where(replica => Brokers.All(broker => broker.Id != replica)).Order(),
    ];

    /// <summary>Reads the current layout from the cluster.</summary>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    public static async Task<ClusterLayout> ReadAsync(BrokerClient client, CancellationToken token = default)
    {
        ClusterDescription cluster = await client.Admin.DescribeClusterAsync(token).ConfigureAwait(false);
        ListPartitionReassignmentsResponse limits = await client.Balancer.ReadLimitsAsync(token).ConfigureAwait(false);

        // Metadata lists a moving partition's old and new replicas together. If its move ended between two requests, a
        // plan would take them all for the target and raise the replication factor. So moves are listed twice.
        IReadOnlyList<ReassignmentDescription> before =
            await client.Admin.ListReassignmentsAsync(token).ConfigureAwait(false);
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token).ConfigureAwait(false);
        IReadOnlyList<ReassignmentDescription> after =
            await client.Admin.ListReassignmentsAsync(token).ConfigureAwait(false);
        return new ClusterLayout
        {
            Pinned = limits.Pinned.SelectMany(
                topic => topic.PartitionIndexes.Select(index => new TopicPartition(topic.Name, index))).ToHashSet(),
            InMaintenance = limits.InMaintenance.ToHashSet(),
            LeaderRacks = limits.LeaderRacks.ToDictionary(
                string (topic) => topic.Name, IReadOnlyList<string> (topic) => [.. topic.Racks]),
            DiskThreshold = limits.DiskThreshold > 0 ? limits.DiskThreshold : BalanceLimits.Default.DiskThreshold,
            Brokers = cluster.Brokers,
            Draining = await client.Draining.FindAsync(cluster.Brokers, token).ConfigureAwait(false),
            Topics = topics,
            Moves = [.. after.UnionBy(before, move => (move.Topic, move.Partition))],
            Disks = await client.Disks.SurveyAsync(cluster.Brokers, token).ConfigureAwait(false),
        };
    }
}
