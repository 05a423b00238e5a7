using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>This broker's report for a client that checks health itself. Uses no disk or peer. Thread-safe.</summary>
internal sealed class HealthService(
    IClusterView cluster, IPartitions partitions, HealthConditions conditions,
    Func<IEnumerable<PeerLinkState>> links, Authorizer authorizer)
{
    public ((ErrorCode Code, string? Message) Error, HealthFindings? Findings) Describe(CallContext call)
    {
        if (authorizer.Denial(call, AclOperation.Describe, Resource.Cluster) is { } denial)
            return (denial, null);

        SortedSet<BrokerId> hosts = [];
        (int leaderless, int degraded, int twoReplicas) = (0, 0, 0);
        foreach (TopicImage topic in cluster.Image.Topics.Values)
        {
            hosts.UnionWith(topic.Partitions.SelectMany(partition => partition.Replicas));
            if (authorizer.CanSeeTopic(call, topic.Name))
                continue;

            if (PartitionMetrics.HasTwoReplicas(topic))
                twoReplicas++;
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                if (cluster.IsOffline(topic, index))
                    leaderless++;
                else if (IsDegraded(topic, index))
                    degraded++;
            }
        }

        hosts.RemoveWhere(cluster.IsAlive);
        HealthCondition[] current = [.. conditions.Current(cluster.Image).Select(each => new HealthCondition(
            each.Kind, each.Severity, each.For(resource => authorizer.CanSee(call, resource)).Text))];
        return (default, new(current, [.. links()], hosts, leaderless, degraded, twoReplicas));
    }

    private bool IsDegraded(TopicImage topic, int index)
    {
        PartitionImage image = topic.Partitions[index];
        return !image.Replicas.All(replica => cluster.IsAlive(replica) && image.InSync.Contains(replica))
            || partitions.Find(new PartitionId(topic.Id, index)) is Partition
            {
                Status: { Abstains: true } or { MustReopen: true } or { IsStorageFull: true },
            };
    }
}

/// <summary>The hidden counts cover the topics that the caller may not describe, and so cannot check itself.</summary>
/// <param name="Down">Brokers that have replicas and are not alive.</param>
internal sealed record HealthFindings(
    IReadOnlyList<HealthCondition> Conditions,
    IReadOnlyList<PeerLinkState> Links,
    IReadOnlyCollection<BrokerId> Down,
    int HiddenLeaderless,
    int HiddenDegraded,
    int HiddenTwoReplicaTopics);
