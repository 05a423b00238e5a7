using Broker.Model;

namespace Broker.Protocol.Admin.Health;

/// <summary>The health of the whole cluster. It names only the topics that the caller may describe.</summary>
internal sealed class HealthResponse
{
    /// <summary>The highest among all findings. Note means healthy.</summary>
    public required FindingSeverity Severity { get; init; }

    /// <summary>Whether the brokers and the metadata quorum serve. A rolling restart waits for these.</summary>
    public required IReadOnlyList<Finding> Problems { get; init; }

    public required IReadOnlyList<PartitionFinding> Partitions { get; init; }

    /// <summary>The errors among the problems.</summary>
    public required IReadOnlyList<Finding> Failures { get; init; }

    /// <summary>The other warnings and notes, for which no restart waits.</summary>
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
