using Broker.Client.Replicas;
using Broker.Model;

namespace Broker.Client.Health;

/// <summary>A partition's problems, from the metadata and from its replicas' own state.</summary>
internal sealed class PartitionHealth
{
    private readonly HealthProblem _problem;
    private readonly IReadOnlyList<string> _details;
    private readonly IReadOnlyDictionary<int, long> _lags;

    internal PartitionHealth(
        PartitionDescription partition,
        string state,
        HealthProblem problem,
        IReadOnlyList<string> details,
        IReadOnlyDictionary<int, long> lags)
    {
        (Name, Partition, State) = (problem.Partition!.Value, partition, state);
        (_problem, _details, _lags) = (problem, details, lags);
        NotInSync = [.. partition.Replicas.Except(partition.InSync)];
    }

    /// <summary>The topic and partition number.</summary>
    public TopicPartition Name { get; }

    /// <summary>The leader and replicas.</summary>
    public PartitionDescription Partition { get; }

    /// <summary>Replicas that are lagging or down.</summary>
    public IReadOnlyList<BrokerId> NotInSync { get; }

    /// <summary>Replicas that are quarantined or out of disk space.</summary>
    public IReadOnlyList<ReplicaDescription> Faulty { get; internal init; } = [];

    /// <summary>What keeps replicas that are down from being rebuilt elsewhere, or null.</summary>
    public string? RebuildObstacle { get; internal init; }

    /// <summary>The follower that holds back retention, or null.</summary>
    public BrokerId? RetentionWaitsFor { get; internal init; }

    /// <summary>
    /// The most serious problem: <c>leaderless</c>, <c>quarantined</c>, <c>underReplicated</c>, <c>behind</c> or
    /// <c>storageFull</c>.
    /// </summary>
    public string State { get; }

    /// <summary>The number of entries by which a follower lags; null if it is unknown.</summary>
    public long? LagOf(BrokerId broker) => _lags.TryGetValue(broker.Value, out long lag) ? lag : null;

    /// <summary>Returns further findings as human-readable text.</summary>
    public IEnumerable<string> Details() => _details;

    /// <summary>The cause and remedy.</summary>
    public HealthProblem ToProblem() => _problem;
}
