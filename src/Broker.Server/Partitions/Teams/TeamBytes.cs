using Broker.Metadata;

namespace Broker.Server.Partitions.Teams;

/// <summary>This broker's estimate of what each team stores in the whole cluster. Thread-safe.</summary>
internal sealed class TeamBytes(Func<ClusterImage> image)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TeamCounter> _counters = new(StringComparer.Ordinal);
    private volatile Team[] _full = [];

    /// <summary>The teams that were at their limit when last measured. Confirm one with <see cref="IsFull"/>.</summary>
    public Team[] MaybeFull => _full;

    /// <summary>The same object for as long as the team exists.</summary>
    public TeamCounter Of(Team team)
    {
        lock (_gate)
            return _counters.GetValueOrDefault(team.Prefix) ?? (_counters[team.Prefix] = new());
    }

    public void NoteFullTeams() => _full = [.. image().Teams.Values.Where(IsFull)];

    /// <summary>By the team's current limit, which may have changed.</summary>
    public bool IsFull(Team team) =>
        image().Teams.GetValueOrDefault(team.Prefix) is { MaxBytes: { } limit } && Of(team).Bytes >= limit;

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
    private long _drops;
    private long _droppedAt;

    public long Bytes
    {
        get => Volatile.Read(ref _bytes);
        set => Volatile.Write(ref _bytes, value);
    }

    /// <summary>The batches that this broker has refused.</summary>
    public long Refusals => Volatile.Read(ref _refusals);

    /// <summary>The messages from other teams' exchanges that this broker has not copied to the team.</summary>
    public long Drops => Volatile.Read(ref _drops);

    /// <summary>The timestamp of the last of the <see cref="Drops"/>.</summary>
    public long DroppedAt => Volatile.Read(ref _droppedAt);

    public void CountDrop(long timestamp)
    {
        Volatile.Write(ref _droppedAt, timestamp);
        Interlocked.Increment(ref _drops);
    }

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    public void CountRefusal() => Interlocked.Increment(ref _refusals);
}
