using Broker.Server.Extensions;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Reads;

/// <summary>Connects remote reads to a broker's partitions, health and metrics.</summary>
internal static class RemoteReads
{
    public static void Start(StorageHost host, IObjectStore store)
    {
        (HostedPartitions partitions, TimeProvider time) = (host.Partitions, host.Time);
        var corrupt = new CorruptObjects(
            id => partitions.Find(id) is not null, time, host.Context.Loggers.CreateLogger("Broker.Tiering"));
        var downloader = new Downloader(store, corrupt)
        {
            Rate = new(() => host.LiveOptions.At(host.Watch.Image).RemoteLog.FetchBytesPerSecond, time),
        };
        var reader = new RemoteReader(
            host.Context.Options.RemoteCacheBytes, downloader, corrupt, time, host.Context.Scheduler);
        partitions.ReadRemotelyWith(reader);
        host.Run(reader.RunAsync);
        host.Health.Add("remote_object_corrupt", Severity.Warning, corrupt.Describe, (image, _) =>
            Affected.Partitions(image, corrupt.Partitions()));

        BrokerMeter meter = host.Meter;
        meter.Counters(
            "broker.remote.downloaded", "By", "Bytes downloaded for readers.", () => [meter.Measure(downloader.Bytes)]);
        meter.Counter("broker.remote.download.failures", "Failed downloads for readers.", () => downloader.Failures);
        meter.Gauge("broker.remote.cache", "By", "Memory in use by the remote read cache.", () => reader.CachedBytes);
        meter.Gauge("broker.remote.readers", null, "Sequential readers of remote records.", () => reader.Readers);
    }
}
