using Broker.Model;
using Broker.Server.Health;
using Broker.Server.Reconciliation;

namespace Broker.Server.Monitoring;

/// <summary>Reports the replicas that are quarantined after an unexpected exception. Thread-safe.</summary>
internal sealed class QuarantineMonitor(ReplicaQuarantine quarantine)
{
    public const string Condition = "replica_failed";

    public void Register(HealthConditions health, BrokerMeter meter)
    {
        health.Add(Condition, Severity.Failure, Describe, (image, _) =>
            Affected.Partitions(image, quarantine.Current().Select(each => each.Id)));
        meter.Gauge(
            "broker.replicas.failed", null, "Replicas that are quarantined after an internal error.",
            () => quarantine.Current().Length);
    }

    private string? Describe()
    {
        (PartitionId Id, bool NeedsRestart)[] failed = quarantine.Current();
        if (failed.Length == 0)
            return null;

        string remedy = failed.Any(each => each.NeedsRestart)
            ? "Reopening has failed repeatedly: restart this broker, or reassign the replicas"
            : "The broker reopens them automatically";
        return $"{failed.Length} replica(s) are quarantined after an internal error. {remedy}. Do not delete their "
            + "files. Run `broker debug bundle` for a bug report.";
    }
}
