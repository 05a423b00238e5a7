namespace Broker.Server.Configuration;

/// <summary>The heartbeat intervals and timeouts of the partitions' Raft groups and the metadata quorum.</summary>
public sealed record RaftTimings
{
    public required TimeSpan Tick { get; init; }

    public required TimeSpan Heartbeat { get; init; }

    /// <summary>raft.spare.linger.ms; zero sends every append at once.</summary>
    public TimeSpan SpareLinger { get; init; }

    public required TimeSpan ElectionMin { get; init; }

    public required TimeSpan ElectionMax { get; init; }

    public required TimeSpan MetadataElectionMin { get; init; }

    public required TimeSpan MetadataElectionMax { get; init; }

    /// <summary>A broker that sends no heartbeat for this long is fenced.</summary>
    public required TimeSpan BrokerSession { get; init; }

    public required TimeSpan ReplicaLag { get; init; }
}
