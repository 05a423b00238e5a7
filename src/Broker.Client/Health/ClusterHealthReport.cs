using Broker.Client.Features;
using Broker.Model;
using static Broker.Client.Health.HealthSeverity;

namespace Broker.Client.Health;

/// <summary>The result of <see cref="ClusterHealthCheck"/>.</summary>
internal sealed class ClusterHealthReport
{
    internal ClusterHealthReport()
    {
    }

    /// <summary>The partitions that have a problem.</summary>
    public IReadOnlyList<PartitionHealth> Partitions { get; internal init; } = [];

    /// <summary>Everything that the check found.</summary>
    public IEnumerable<HealthProblem> Findings => ServiceFindings.Concat(Warnings);

    /// <summary>The findings about brokers, the metadata quorum and partitions, for which a restart waits.</summary>
    public IEnumerable<HealthProblem> ServiceFindings => Problems.Concat(Partitions.Select(each => each.ToProblem()));

    public IEnumerable<HealthProblem> Failures => Findings.Where(each => each.Severity == Error);

    /// <summary>The warnings and notes that are not among the <see cref="ServiceFindings"/>.</summary>
    public IReadOnlyList<HealthProblem> Warnings { get; internal init; } = [];

    /// <summary>The links between brokers, ordered by their ids. A link is missing if neither end responded.</summary>
    public IReadOnlyList<BrokerLink> Links { get; internal init; } = [];

    /// <summary>Brokers that have replicas and are not alive.</summary>
    public IReadOnlyList<BrokerId> Down { get; internal init; } = [];

    /// <summary>Metadata voters that are not alive.</summary>
    public IReadOnlyList<BrokerId> VotersDown { get; internal init; } = [];

    /// <summary>Live metadata voters that lost their log and have not rejoined.</summary>
    public IReadOnlyList<BrokerId> VotesLost { get; internal init; } = [];

    /// <summary>Why the metadata quorum could not be described; null if it could.</summary>
    public string? QuorumSilent { get; internal init; }

    /// <summary>Why the metadata voters have no majority; null if they have one, or it is unknown.</summary>
    public string? QuorumLost { get; internal init; }

    /// <summary>Brokers that count as alive but did not respond, with the reason.</summary>
    public IReadOnlyList<KeyValuePair<BrokerId, string>> Silent { get; internal init; } = [];

    /// <summary>Brokers whose metadata image differs from the other brokers' at the same index.</summary>
    public IReadOnlyList<BrokerId> MetadataMismatch { get; internal init; } = [];

    /// <summary>Brokers that are being drained, with the number of replicas left.</summary>
    public IReadOnlyList<KeyValuePair<BrokerId, int>> Draining { get; internal init; } = [];

    /// <summary>Null if the check was denied.</summary>
    public FeatureDescription? Features { get; internal init; }

    /// <summary>A higher feature level that all brokers support, or null.</summary>
    public int? LevelToFinalize => Features is { Level: { } level, SupportedByAll: { } newest } && newest > level
        && Features.Brokers.All(broker => broker.Newest is not null) ? newest : null;

    /// <summary>The highest severity found; <see cref="HealthSeverity.Note"/> for a healthy cluster.</summary>
    public HealthSeverity Severity => Highest(Findings);

    internal IReadOnlyList<HealthProblem> Problems { get; init; } = [];

    /// <summary>The findings about brokers and the metadata quorum.</summary>
    public IEnumerable<HealthProblem> ClusterProblems() => Problems;

    public static HealthSeverity Highest(IEnumerable<HealthProblem> findings) =>
        findings.Select(each => each.Severity).Append(Note).Max();
}
