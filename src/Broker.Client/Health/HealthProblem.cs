using Broker.Model;

namespace Broker.Client.Health;

/// <summary>One finding of a health check, with a human-readable cause and remedy.</summary>
public sealed record HealthProblem(HealthSeverity Severity, string Cause, string Remedy)
{
    /// <summary>The broker concerned, if any.</summary>
    public BrokerId? Broker { get; init; }

    /// <summary>The partition concerned, if any.</summary>
    public TopicPartition? Partition { get; init; }

    /// <summary>The condition's stable name in the runbooks, such as <c>disk_usage_high</c>, if it has one.</summary>
    public string? Condition { get; init; }

    /// <summary>Joins the cause and remedy in one line; null where the cause says enough.</summary>
    internal string? Separator { get; init; }

    /// <summary>The line that <c>broker cluster health</c> prints.</summary>
    public override string ToString() =>
        (Severity == HealthSeverity.Warning ? "warning: " : "")
        + (Separator is null ? Cause : Cause + Separator + Remedy);
}
