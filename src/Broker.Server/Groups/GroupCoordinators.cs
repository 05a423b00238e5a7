using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Streams;
using Broker.Server.Partitions;
using Broker.Server.Reconciliation;
using Broker.Server.Timing;

namespace Broker.Server.Groups;

/// <summary>This broker's group coordinators, one per local replica of __consumer_offsets. Thread-safe.</summary>
internal sealed class GroupCoordinators(IClusterView cluster, GroupResources resources)
{
    private readonly TopicWatch _topics = new(cluster);

    // Enumerate only to sort, because hash order is not deterministic.
    private readonly ConcurrentDictionary<PartitionId, GroupCoordinator> _coordinators = new();

    public GroupEvents Events => resources.Events;

    public StateBudgets Budgets => resources.Budgets;

    public BlockedGroups Blocked { get; } = new(resources.Time);

    /// <summary>Returns the coordinators in partition order.</summary>
    public IReadOnlyList<GroupCoordinator> All() => [.. _coordinators.Values.OrderBy(each => each.Id)];

    /// <summary>
    /// Finds a group's coordinator, if this broker has a replica of its partition. The coordinator itself checks that
    /// it is the leader.
    /// </summary>
    public ErrorCode Find(string group, out GroupCoordinator? coordinator)
    {
        coordinator = null;
        if (cluster.Image.FindTopic(InternalTopics.ConsumerOffsets) is { } topic)
        {
            var id = new PartitionId(topic.Id, KeyPartitions.Of(group, topic.Partitions.Count));
            _coordinators.TryGetValue(id, out coordinator);
        }

        return coordinator is null ? ErrorCode.NotCoordinator : ErrorCode.None;
    }

    /// <summary>Generates a member id for a client that sends none.</summary>
    public string NewMemberId() => resources.NewId().ToString();

    /// <summary>Deletes the offsets and groups that were not used for the retention period.</summary>
    /// <param name="expiresUnsubscribed">Null leaves it to the cluster's default.</param>
    /// <param name="deleted">Gets a group and the number of its expired offsets, once they are deleted.</param>
    public void Expire(TimeSpan retention, bool? expiresUnsubscribed = null, Action<string, int>? deleted = null)
    {
        long now = resources.Time.ExpiryNow();
        OffsetExpiry expiry = new(
            now - (long)retention.TotalMilliseconds,
            now,
            expiresUnsubscribed ?? cluster.Image.CreatedAtLevel >= FeatureLevel.UnsubscribedOffsets);
        foreach (GroupCoordinator coordinator in All())
        {
            coordinator.Expire(expiry, deleted);
            coordinator.Forget((table, _) => Lost(table));
            coordinator.Partition.Guard(static each => each.ExpireShareGroups(), coordinator);
        }
    }

    /// <summary>Deletes a deleted topic's offsets, so that a new topic of that name does not inherit them.</summary>
    public void TopicGone(string topic)
    {
        foreach (GroupCoordinator coordinator in All())
        {
            coordinator.Forget((table, isLive) =>
                OffsetExpiry.KeepingGroups(table, isLive, OffsetExpiry.Of(table, gone => gone == topic)));
        }
    }

    public IReplicaStateMachine MachineOf(ReplicaAssignment assignment, Partition partition)
    {
        Ended(assignment.Id);
        var coordinator = new GroupCoordinator(partition, resources, _topics);
        _coordinators[assignment.Id] = coordinator;
        return new CoordinatorReplica<GroupRecord>(partition, coordinator);
    }

    // The offsets of topics whose deletion no active coordinator saw.
    private IReadOnlyList<GroupRecord> Lost(State.GroupTable table)
    {
        ClusterImage image = cluster.Image;
        return OffsetExpiry.Of(table, topic => image.FindTopic(topic) is null);
    }

    public void Ended(PartitionId id)
    {
        if (_coordinators.TryRemove(id, out GroupCoordinator? coordinator))
            coordinator.Close();
    }
}
