using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Partitions;

namespace Broker.Server.Routing.Inspection;

/// <summary>Reports this broker's conditions, links and replicas. Wakes no hibernating group. Thread-safe.</summary>
internal sealed class LocalInspection(
    IClusterView cluster, IPartitions partitions, HealthConditions conditions, Func<IEnumerable<PeerLinkState>> links)
{
    public BrokerHealth DescribeHealth() =>
        new(conditions.Current(cluster.Image), [.. links().SelectMany(DirectionsOf)]);

    public async Task<ReplicaReport[]> DescribeReplicasAsync(ReplicaQuery query, CancellationToken token)
    {
        // All at once: each waits for a round of its group's loop, and those are long on a busy broker.
        (TopicPartition Name, Task<GroupView?> View)[] views =
        [
            .. from name in query.Partitions
               let topic = cluster.Image.FindTopic(name.Topic)
               let partition = topic is null ? null : partitions.Find(new PartitionId(topic.Id, name.Partition))
               where partition is not null
               select (name, ViewAsync(partition)),
        ];
        await Waiting.AllAsync(views.Select(each => each.View));
        List<ReplicaReport> reports = [];
        foreach ((TopicPartition name, Task<GroupView?> pending) in views)
        {
            if (await pending is { } view)
                reports.Add(ReplicaReports.Of(name, cluster.Self, view));
        }

        return [.. reports.Where(query.Selects)];

        async Task<GroupView?> ViewAsync(IPartition replica) => await replica.ViewAsync(token);
    }

    private LinkStatus[] DirectionsOf(PeerLinkState link) =>
    [
        new(cluster.Self, link.Peer, link.Outbound, link.Outbound ? link.RoundTrip : null,
            link.Relay == BrokerId.None ? null : link.Relay),
        new(link.Peer, cluster.Self, link.Inbound),
    ];
}

/// <param name="AbnormalOnly">Omits the replicas without a problem, so that a healthy cluster sends little.</param>
internal sealed record ReplicaQuery(IReadOnlyList<TopicPartition> Partitions, bool AbnormalOnly)
{
    public bool Selects(ReplicaReport replica) =>
        !AbnormalOnly || replica.IsFaulty || replica.Leader == BrokerId.None || replica.HeldBackBy != BrokerId.None;
}
