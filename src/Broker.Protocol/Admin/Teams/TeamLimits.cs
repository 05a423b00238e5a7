namespace Broker.Protocol.Admin.Teams;

/// <summary>
/// The limits of a team: all topics and queues whose names start with a prefix. Where prefixes are nested, all of their
/// limits apply. Internal topics belong to no team.
/// </summary>
/// <param name="Prefix">The start of a topic name, such as "billing.". Case-sensitive, and not empty.</param>
internal sealed record TeamLimits(string Prefix)
{
    /// <summary>The partitions of all its topics, 0 or more; null for no limit.</summary>
    public int? MaxPartitions { get; init; }

    /// <summary>
    /// The bytes of all its partitions, 0 or more; null for no limit. Replicas count once, and tiered records count.
    /// </summary>
    public long? MaxBytes { get; init; }

    /// <summary>Applies to new topics and to reassignments. 1 or more; null for no minimum.</summary>
    public int? MinReplicationFactor { get; init; }

    /// <summary>Whether a restore from and into this prefix needs no Alter permission on the cluster.</summary>
    public bool AllowRestore { get; init; }
}
