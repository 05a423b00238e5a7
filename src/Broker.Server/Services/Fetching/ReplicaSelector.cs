using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Partitions;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// Which replica a consumer reads from (KIP-392): one of its own rack that is in sync, else the leader. Any thread.
/// </summary>
internal sealed class ReplicaSelector(BrokerOptions options, IClusterView cluster)
{
    /// <summary>Whether it makes a difference where this client stands.</summary>
    public bool Heeds(string rack) => options.HasNearReaders && rack.Length > 0;

    /// <summary>Whether this broker is near enough: nobody is sent away from here, and followers answer too.</summary>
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
