using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Monitoring;
using Broker.Server.Partitions.Reading;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>Records a broker's errors in its log and its crash reports. Thread-safe.</summary>
internal sealed class NodeFailures(BrokerId broker, CrashReports reports, PartitionNames names, ILogger logger)
{
    private Exception? _first;

    public CrashReports Reports => reports;

    /// <summary>Logs the first fatal error at once, because the shutdown may hang or throw another one.</summary>
    public void Fatal(Exception failure)
    {
        // A refusal is not a crash, and its message explains it.
        if (failure is not (RefusedByClusterException or NewerVersionException or ConfigurationException)
            && Interlocked.CompareExchange(ref _first, failure, null) is null)
        {
            NodeLog.Fatal(logger, broker, failure);
        }
    }

    /// <summary>Does not block.</summary>
    public void ReplicaFailed(PartitionId id, Exception failure, DiskReads disk)
    {
        NodeLog.ReplicaFailed(logger, id, failure);
        _ = disk.RunAsync(() =>
        {
            reports.AddReplicaFailure(names.Of(id), failure);
            return true;
        });
    }

    /// <summary>Call last, while the data directory is still locked.</summary>
    public void End() => reports.End(Volatile.Read(ref _first));
}
