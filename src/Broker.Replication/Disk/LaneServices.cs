using Broker.Storage;

namespace Broker.Replication;

/// <summary>The dependencies that the disk lanes share.</summary>
internal sealed record LaneServices(
    ReplicationMetrics Metrics, DiskReserve Reserve, TimeProvider Time, Action<Exception> Fatal);
