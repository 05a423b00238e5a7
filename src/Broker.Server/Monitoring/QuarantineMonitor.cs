using Broker.Metadata;
using Broker.Model;
using Broker.Server.Health;
using Broker.Server.Reconciliation;

namespace Broker.Server.Monitoring;

/// <summary>Reports the replicas that are quarantined after an unexpected exception. Thread-safe.</summary>
internal sealed class QuarantineMonitor(ReplicaQuarantine quarantine, Func<ClusterImage> image)
{
    public const string Condition = "replica_failed";

    private const int MaxNamed = 10;

    /// <summary>
    /// Replaces topic ids with names. A broker's report has only ids, because it does not know the caller.
    /// </summary>
    public static string WithNames(string message, ClusterImage image, Func<string, bool> canSeeTopic) =>
        image.Topics.Values
            .Where(topic => message.Contains($"{topic.Id}/", StringComparison.Ordinal) && canSeeTopic(topic.Name))
            .Aggregate(message, (text, topic) => text.Replace($"{topic.Id}/", $"{topic.Name}-"));

    public void Register(HealthConditions health, BrokerMeter meter)
    {
        health.Add(Condition, Severity.Failure, Describe);
        meter.Gauge(
            "broker.replicas.failed", null, "Replicas that are quarantined after an internal error.",
            () => quarantine.Current().Length);
    }

    private string? Describe(Func<string, bool> canSeeTopic)
    {
        (PartitionId Id, bool NeedsRestart)[] failed = quarantine.Current();
        if (failed.Length == 0)
            return null;

        string ids = string.Join(", ", failed.Take(MaxNamed).Select(each => each.Id));
        string names = WithNames(ids, image(), canSeeTopic);
        string more = failed.Length > MaxNamed ? $" and {failed.Length - MaxNamed} more" : "";
        string remedy = failed.Any(each => each.NeedsRestart)
            ? "Reopening has failed repeatedly: restart this broker, or reassign the replicas"
            : "The broker reopens them automatically";
        return $"Replicas are quarantined after an internal error: {names}{more}. {remedy}. Do not delete their files. "
            + "Run `broker debug bundle` for a bug report.";
    }
}
