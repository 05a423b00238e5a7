namespace Broker.Server.Configuration;

/// <summary>The heartbeat intervals and timeouts of the partitions' Raft groups and the metadata quorum.</summary>
public sealed record RaftTimings
{
    /// <summary>raft.spare.linger.ms; zero sends every append at once.</summary>
    public TimeSpan SpareLinger { get; init; }

    public required TimeSpan ElectionMin { get; init; }

    public required TimeSpan ElectionMax { get; init; }

    public required TimeSpan MetadataElectionMin { get; init; }

    public required TimeSpan MetadataElectionMax { get; init; }

    /// <summary>A broker that sends no heartbeat for this long is fenced.</summary>
    public required TimeSpan BrokerSession { get; init; }

    public required TimeSpan ReplicaLag { get; init; }

    /// <summary>How often partition leaders send heartbeats: every 100 ms, or a third of a shorter timeout.</summary>
    internal TimeSpan Heartbeat =>
        TimeSpan.FromMilliseconds(Math.Clamp((long)ElectionMin.TotalMilliseconds / 3, 1, 100));

    /// <summary>The resolution of the partitions' election and heartbeat timers.</summary>
    internal TimeSpan Tick => TimeSpan.FromMilliseconds(Math.Min(Heartbeat.TotalMilliseconds, 50));
}
