using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Partitions;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// Selects the replica that a consumer reads from (KIP-392): an in-sync replica in the consumer's rack, or else the
/// leader. Any thread.
/// </summary>
internal sealed class ReplicaSelector(BrokerOptions options, IClusterView cluster)
{
    /// <summary>Whether the client's rack affects the selection.</summary>
    public bool Heeds(string rack) => options.HasNearReaders && rack.Length > 0;

    /// <summary>
    /// Whether this broker is in that rack and has a working disk. It then serves the client even as a follower, and
    /// never redirects it.
    /// </summary>
    public bool IsNear(string rack) => rack == options.Rack && !cluster.HasStalledDisk(cluster.Self);

    /// <summary>
    /// None if that rack has no live replica that the client can reach, and that is in the ISR of both the image and
    /// the leader. Where there are several, partitions are spread over them.
    /// </summary>
    public BrokerId Choose(TopicImage topic, int index, IPartition leader, string rack, string listener)
    {
        PartitionImage partition = topic.Partitions[index];
        for (int i = 0; i < partition.InSync.Length; i++)
        {
            BrokerId candidate = partition.InSync[(i + index) % partition.InSync.Length];
            if (cluster.Image.Brokers.TryGetValue(candidate, out BrokerRegistration? broker)
                && broker.Rack == rack
                && cluster.IsAlive(candidate)
                && (leader as Partition)?.InSync.Contains(candidate) != false
                && !cluster.HasStalledDisk(candidate)
                && BrokerAddresses.On(broker, listener) is not null)
            {
                return candidate;
            }
        }

        return BrokerId.None;
    }
}
