using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Health;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>
/// Warns if this data directory has joined the cluster again after it was unregistered, which also ended its drain.
/// The broker is not refused, because an operator may want it back. Thread-safe.
/// </summary>
internal sealed partial class ReturnedBroker(
    BrokerId self, Incarnation incarnation, ProcessIncarnation process, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningTime = TimeSpan.FromHours(24);

    private readonly Lock _gate = new();

    /// <summary>The metadata entry with which this data directory last joined a cluster.</summary>
    private (ClusterId Cluster, long Index)? _joined;
    private long? _returnedAt;

    private string Warning =>
        "this broker had been unregistered or replaced, but has joined again with its old data directory, and gets "
        + $"replicas. To remove it, run `broker cluster decommission {self}`, stop and disable its service, and "
        + "unregister it";

    /// <param name="stored">The metadata that the previous process left.</param>
    public void Register(HealthConditions health, MetadataWatch watch, ClusterImage? stored)
    {
        if (stored is not null)
            Observe(stored);
        watch.Changed += () => Observe(watch.Image);
        health.AddOwn("broker_returned", Severity.Note, () =>
        {
            lock (_gate)
                return _returnedAt is { } at && time.GetElapsedTime(at) < WarningTime ? Warning : null;
        });
    }

    private void Observe(ClusterImage image)
    {
        if (image.Brokers.GetValueOrDefault(self) is not { } own || own.Incarnation != incarnation)
            return;

        lock (_gate)
        {
            if (own.IsDraining)
                _returnedAt = null;

            // A voter replays old entries when it starts, and a recovery or restore creates another cluster.
            bool isSameCluster = _joined?.Cluster == image.ClusterId;
            if (isSameCluster && own.IncarnationSince <= _joined?.Index)
                return;
            _joined = (image.ClusterId, own.IncarnationSince);
            if (!isSameCluster || own.Process != process)
                return;
            _returnedAt = time.GetTimestamp();
        }

        LogReturned(logger, self, Warning);
    }

    [LoggerMessage(2397, LogLevel.Warning, "Broker {Broker}: {Warning}.")]
    private static partial void LogReturned(ILogger logger, BrokerId broker, string warning);
}
