using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Partitions;

namespace Broker.Server.Services;

/// <summary>A partition as metadata responses describe it.</summary>
internal readonly record struct PartitionListing(
    IClusterView Cluster, PartitionImage Partition, LeaderView Leader, ErrorCode Error)
{
    /// <param name="electedLeadersOnly">Omits the replica that serves reads while the partition is offline.</param>
    public static PartitionListing Of(
        IClusterView cluster, TopicImage topic, int index, bool electedLeadersOnly = false)
    {
        LeaderView leader = cluster.ReaderOf(topic, index);
        if (electedLeadersOnly && cluster.IsOffline(topic, index))
            leader = leader with { Leader = BrokerId.None };
        ErrorCode error = leader.Leader == BrokerId.None ? ErrorCode.LeaderNotAvailable : ErrorCode.None;
        return new PartitionListing(cluster, topic.Partitions[index], leader, error);
    }

    /// <summary>For routing: a client that keeps retrying for an offline partition gets each replica in turn.</summary>
    public static PartitionListing Of(
        IClusterView cluster, TopicImage topic, int index, LeaderSearch search, TimeProvider time)
    {
        PartitionListing shown = Of(cluster, topic, index);
        return search.Next(cluster.PossibleLeaders(topic, index), time) is { } next
            ? shown with { Leader = next, Error = ErrorCode.None }
            : shown;
    }

    /// <summary>
    /// Lists all replicas, the ISR and the offline replicas. The ISR is the leader and the last reported in-sync
    /// replicas, without those on dead brokers.
    /// </summary>
    public void FillReplicas(List<BrokerId> replicas, List<BrokerId> inSync, List<BrokerId> offline)
    {
        foreach (BrokerId replica in Partition.Replicas)
        {
            replicas.Add(replica);
            if (!Cluster.IsAlive(replica))
                offline.Add(replica);
            else if (replica == Leader.Leader || Partition.InSync.Contains(replica))
                inSync.Add(replica);
        }
    }
}
