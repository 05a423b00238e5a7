namespace Broker.Server.Elections;

/// <summary>The result of a leader election request for one partition.</summary>
internal enum ElectionOutcome : byte
{
    /// <summary>The election succeeded.</summary>
    Elected,

    /// <summary>No election was needed, for example because the preferred replica already leads.</summary>
    NotNeeded,

    /// <summary>
    /// The preferred replica is down, lagging, corrupt or out of disk space. Or the partition has no leader, and its
    /// replicas will elect one themselves.
    /// </summary>
    PreferredNotAvailable,

    /// <summary>The leadership moved, so the broker that received the request no longer leads.</summary>
    NotLeader,

    /// <summary>The election was requested, but its completion was not observed in time.</summary>
    TimedOut,

    UnknownPartition,
}
