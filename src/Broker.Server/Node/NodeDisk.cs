using Broker.Model;
using Broker.Server.Health;
using Broker.Server.Monitoring;

namespace Broker.Server.Node;

/// <summary>Connects the disk monitor to the broker's leaderships and metrics.</summary>
internal static class NodeDisk
{
    public static void Join(
        DiskMonitor disk,
        NodeParts parts,
        NodeReplicas replicas,
        BrokerEnvironment environment,
        Action<Exception> fatal)
    {
        if (!disk.IsEnabled)
            return;
        var probe = new DiskProbe(environment.Files, parts.Directory.Root, environment.Scheduler, fatal);
        disk.Join(
            probe, parts.Peers.Mesh, () => parts.Log.Image.Brokers.Keys.Order(), Avoid, replicas.AbandonStalledReads);

        void Avoid(IReadOnlySet<BrokerId> brokers)
        {
            replicas.AvoidLeaders(brokers);
            parts.Log.AvoidLeaders(brokers);
        }
    }

    public static void Observe(DiskMonitor disk, BrokerMeter meter)
    {
        meter.Gauge(
            "broker.disk.state", null, "0: healthy; 1: far slower than the peers; 2: hung.",
            () => (long)disk.State);
        meter.Gauge(
            "broker.disk.pending.age", "s", "Age of the oldest disk operation in flight.",
            () => (long)disk.PendingTime.TotalSeconds);
        meter.Counter("broker.disk.stalls", "Times that the disk became slow or hung.", () => disk.Stalls);
    }
}
