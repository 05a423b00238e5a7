using Broker.Metadata;
using Broker.Model;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Teams;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Partitions;

/// <summary>The dependencies that all partitions of a broker share.</summary>
internal sealed record PartitionResources
{
    public required ProduceProposalPool Proposals { get; init; }

    public required DiskReads DiskReads { get; init; }

    /// <summary>Null without remote storage. Set before the first replica opens.</summary>
    public IRemoteReads? RemoteReads { get; set; }

    /// <summary>
    /// The site writes its last backup point. Until the broker restarts, the logs accept no record, not even a dead
    /// letter. Coordinators still write their state and markers, because the point waits for their commits.
    /// </summary>
    public bool IsSealed
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Whether too few of a partition's replicas are reachable to elect a leader.</summary>
    public required Func<PartitionId, bool> HasLostMajority { get; init; }

    /// <summary>Whether this replica was in sync when the partition's majority exited.</summary>
    public Func<PartitionId, bool> IsLastSurvivor { get; init; } = _ => false;

    /// <summary>Whether this broker's replica, which follows that leader, may have stopped getting records.</summary>
    public Func<PartitionId, LeaderView, bool> MayLag { get; init; } = (_, _) => false;

    /// <summary>If null, transactions are not supported.</summary>
    public ITransactionVerifier? Verifier { get; init; }

    /// <summary>Finds the transaction's outcome, and writes the marker with it. Must not block.</summary>
    public Action<Partition, RetiredTransaction, TransactionEnd>? Resolve { get; init; }

    /// <summary>Completes when the broker serves clients: with null if it was composed without the registry.</summary>
    public Task<ISchemaValidator?> Schemas { get; init; } = Task.FromResult<ISchemaValidator?>(null);

    public DiscardLog? Deletions { get; init; }

    public StateBudgets Budgets { get; init; } = new();

    public TeamBytes TeamBytes { get; init; } = new(() => ClusterImage.Empty);

    public Func<ClusterImage> Image { get; init; } = () => ClusterImage.Empty;

    public required TimeProvider Time { get; init; }

    /// <summary>The loops for batches that are expensive to decompress. If null, callers do that work.</summary>
    public DiskReads? Decompression { get; init; }

    public ResourceLimits Limits { get; init; } = ResourceLimits.Unlimited;
}
