using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// The broker's preference among a group's possible leaders, which depends on the whole cluster. Building a ranking
/// reads every partition, and a ranking counts its picks, so one serves all groups for a while. Thread-safe.
/// </summary>
/// <param name="build">Returns null if the broker has no preference.</param>
internal sealed class SuccessorRanking(
    Func<Func<PartitionId, IEnumerable<BrokerId>, BrokerId?>?> build, TimeProvider time)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Func<PartitionId, IEnumerable<BrokerId>, BrokerId?>? _choose;
    private long _builtAt;

    /// <summary>Makes the next pick use a new ranking.</summary>
    public void Reset()
    {
        lock (_gate)
            _choose = null;
    }

    /// <summary>One of the candidates, or null if none is preferred.</summary>
    public BrokerId? Choose(PartitionId partition, IEnumerable<BrokerId> candidates)
    {
        lock (_gate)
        {
            if (_choose is null || time.GetElapsedTime(_builtAt) > Lifetime)
                (_choose, _builtAt) = (build(), time.GetTimestamp());
            return _choose?.Invoke(partition, candidates) is { } pick && candidates.Contains(pick) ? pick : null;
        }
    }
}
