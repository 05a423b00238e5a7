using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Node;
using Broker.Server.Partitions;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Reads;

/// <summary>Connects remote reads to a broker's partitions, health and metrics.</summary>
internal static class RemoteReads
{
    public static void Start(TieringHost host, IObjectStore store)
    {
        (HostedPartitions partitions, TimeProvider time) = (host.Replicas.Partitions, host.Environment.Time);
        var corrupt = new CorruptObjects(
            id => partitions.Find(id) is not null, time, host.Environment.Loggers.CreateLogger("Broker.Tiering"));
        var downloader = new Downloader(store, corrupt);
        var reader = new RemoteReader(
            host.Options.RemoteCacheBytes, downloader, corrupt, time, host.Environment.Scheduler);
        partitions.ReadRemotelyWith(reader);
        host.Work.Add(reader.RunAsync);
        host.Parts.Health.Add("remote_object_corrupt", Severity.Warning, corrupt.Describe);

        BrokerMeter meter = host.Parts.Metrics.Meter;
        meter.Counters(
            "broker.remote.downloaded", "By", "Bytes downloaded for readers.", () => [meter.Measure(downloader.Bytes)]);
        meter.Counter("broker.remote.download.failures", "Failed downloads for readers.", () => downloader.Failures);
        meter.Gauge("broker.remote.cache", "By", "Memory in use by the remote read cache.", () => reader.CachedBytes);
        meter.Gauge("broker.remote.readers", null, "Sequential readers of remote records.", () => reader.Readers);
    }
}
