namespace Broker.Protocol.Admin.Restoring;

/// <summary>What a backup point holds.</summary>
/// <param name="Time">It holds everything that was acknowledged before, except in <see cref="Carried"/>.</param>
internal sealed record BackupSummary(long Number, DateTimeOffset Time, string Cluster)
{
    public required int Topics { get; init; }

    public required int Partitions { get; init; }

    public required int Users { get; init; }

    public required int Acls { get; init; }

    public required int Quotas { get; init; }

    public required int OpenTransactions { get; init; }

    public required long UntieredBytes { get; init; }

    /// <summary>The latest complete point; null if that is this one, or there is none.</summary>
    public required long? LastComplete { get; init; }

    /// <summary>It may hold a part of a transaction, or lack schemas.</summary>
    public required bool IsUnproven { get; init; }

    /// <summary>The partitions that had no leader, and are as in an earlier point.</summary>
    public required IReadOnlyList<CarriedPartition> Carried { get; init; }
}

/// <param name="Topic">Null if the caller may not describe it.</param>
/// <param name="Time">Of the partition's backup.</param>
internal sealed record CarriedPartition(string? Topic, int Partition, DateTimeOffset Time);
