using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>The health of the whole cluster. It names only the topics that the caller may describe.</summary>
internal sealed class HealthResponse
{
    /// <summary>The highest among the problems and partitions. Note means healthy.</summary>
    public required FindingSeverity Severity { get; init; }

    /// <summary>About the brokers and the metadata quorum, including the failures.</summary>
    public required IReadOnlyList<Finding> Problems { get; init; }

    public required IReadOnlyList<PartitionFinding> Partitions { get; init; }

    /// <summary>Conditions that brokers report, and counts for hidden topics.</summary>
    public required IReadOnlyList<Finding> Failures { get; init; }

    /// <summary>Risks that do not affect the severity.</summary>
    public required IReadOnlyList<Finding> Warnings { get; init; }

    public required IReadOnlyList<LinkStatus> Links { get; init; }

    /// <summary>Brokers that have replicas and are not alive.</summary>
    public required IReadOnlyList<BrokerId> Down { get; init; }

    /// <summary>Live brokers that did not respond, by id, with the reason.</summary>
    public required IReadOnlyDictionary<int, string> Silent { get; init; }

    /// <summary>The replicas left on each live draining broker, by id.</summary>
    public required IReadOnlyDictionary<int, int> Draining { get; init; }

    public required QuorumHealth Quorum { get; init; }

    /// <summary>The cluster's feature level.</summary>
    public required int Level { get; init; }

    /// <summary>Of the live brokers.</summary>
    public required IReadOnlyList<LevelRange> SupportedLevels { get; init; }
}
