using Broker.Model;

namespace Broker.Client.Health;

/// <summary>One finding of a health check, with a human-readable cause and remedy.</summary>
internal sealed record HealthProblem(HealthSeverity Severity, string Cause, string Remedy)
{
    /// <summary>The broker concerned, if any.</summary>
    public BrokerId? Broker { get; init; }

    /// <summary>The partition concerned, if any.</summary>
    public TopicPartition? Partition { get; init; }

    /// <summary>The condition's stable name in the runbooks, such as <c>disk_usage_high</c>, if it has one.</summary>
    public string? Condition { get; init; }

    /// <summary>
    /// The first affected resources that the caller may describe, besides <see cref="Broker"/> and
    /// <see cref="Partition"/>.
    /// </summary>
    public IReadOnlyList<AffectedResource> Resources { get; init; } = [];

    /// <summary>Joins the cause and remedy in one line; null where the cause says enough.</summary>
    internal string? Separator { get; init; }

    /// <summary>Compares the resources by value, like the other members.</summary>
    public bool Equals(HealthProblem? other) => other is not null
        && (Severity, Cause, Remedy, Separator) == (other.Severity, other.Cause, other.Remedy, other.Separator)
        && (Broker, Partition, Condition) == (other.Broker, other.Partition, other.Condition)
        && Resources.SequenceEqual(other.Resources);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Severity, Cause, Remedy, Broker, Partition, Condition);

    /// <summary>The line that <c>broker cluster health</c> prints.</summary>
    public override string ToString() =>
        Severity switch { HealthSeverity.Warning => "warning: ", HealthSeverity.Note => "note: ", _ => "" }
        + (Separator is null ? Cause : Cause + Separator + Remedy);
}
