using Broker.Metadata;

namespace Broker.Server.Partitions.Teams;

/// <summary>This broker's estimate of what each team stores in the whole cluster. Thread-safe.</summary>
internal sealed class TeamBytes(Func<ClusterImage> image)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TeamCounter> _counters = new(StringComparer.Ordinal);

    /// <summary>The same object for as long as the team exists.</summary>
    public TeamCounter Of(Team team)
    {
        lock (_gate)
            return _counters.GetValueOrDefault(team.Prefix) ?? (_counters[team.Prefix] = new());
    }

    public void DropRemovedTeams()
    {
        // The image is read under the lock, so it is at least as new as that of any earlier caller.
        lock (_gate)
        {
            foreach (string prefix in _counters.Keys.Except(image().Teams.Keys).ToArray())
                _counters.Remove(prefix);
        }
    }
}

/// <summary>The last measurement of a team, plus what this broker has appended or learned since. Thread-safe.</summary>
internal sealed class TeamCounter
{
    private long _bytes;
    private long _refusals;

    public long Bytes
    {
        get => Volatile.Read(ref _bytes);
        set => Volatile.Write(ref _bytes, value);
    }

    /// <summary>The batches that this broker has refused.</summary>
    public long Refusals => Volatile.Read(ref _refusals);

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    public void CountRefusal() => Interlocked.Increment(ref _refusals);
}
