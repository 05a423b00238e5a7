using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration.Live;
using Broker.Server.Health;
using Broker.Server.Monitoring;

namespace Broker.Server.Node;

/// <summary>Connects the disk and speed monitors to the broker's leaderships and metrics.</summary>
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

    public static void MonitorSpeed(
        DiskMonitor disk,
        NodeParts parts,
        NodeReplicas replicas,
        LiveOptions options,
        BrokerEnvironment environment,
        NodeWork work)
    {
        var speed = new SpeedMonitor(
            parts.Peers.Mesh, () => parts.Log.Image, environment.Time, environment.Loggers.CreateLogger("Broker.Node"))
        {
            IsEnabled = () => options.At(parts.Log.Image).DemotesSlowBroker ?? true,
            ClientBytes = () => replicas.Partitions.All().Sum(partition => partition.ClientBytes),
            CpuTimePerCore = environment.CpuTimePerCore,
            Changed = slow =>
            {
                disk.AvoidAlso(slow);
                replicas.Host.ReplaceLeaders(slow);
            },
        };
        parts.Health.AddOwn("broker_slow", Severity.Note, () => speed.Problem);
        parts.Metrics.Meter.Gauge(
            "broker.demoted", null, "1 while the network or CPU makes this broker too slow to lead.",
            () => speed.IsDemoted ? 1 : 0);
        parts.Metrics.Meter.Counter("broker.demotions", "Times that this broker was demoted.", () => speed.Demotions);
        if (disk.IsEnabled)
            work.Add(stopping => RunQueueContext.Start(() => speed.RunAsync(stopping)));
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
