using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Partitions.Reading;
using Broker.Storage;
using Broker.Tiering.Manifests;
using Broker.Tiering.Stores;
using Broker.Tiering.Verifying;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Uploads;

/// <summary>What the tiered replicas of one broker share.</summary>
internal sealed class UploadResources
{
    private const int ConcurrentCleanups = 4;
    private const int ConcurrentChecks = 8;
    private const int ConcurrentEarlyChecks = 4;

    private long _failures;

    public required IObjectStore Store { get; init; }

    /// <summary>Like <see cref="Store"/>, but never reads from an origin.</summary>
    public required IObjectStore OwnStore { get; init; }

    public required StoreOwnership Ownership { get; init; }

    public required RemoteLogOptions Options { get; init; }

    public required IClusterView Cluster { get; init; }

    public required ObjectUploader Uploader { get; init; }

    public required ManifestPages Pages { get; init; }

    public required UploadCheck Check { get; init; }

    public required GarbageCollector Collector { get; init; }

    public required GracePeriod Grace { get; init; }

    /// <summary>Threads of their own, so that uploads never delay a consumer's read.</summary>
    public required DiskReads Disk { get; init; }

    /// <summary>The first offset that a share group needs. Call it on the group's loop.</summary>
    public required Func<PartitionId, Offset?> KeepFrom { get; init; }

    public required DiscardGate Discards { get; init; }

    public required QuietPartitions Quiet { get; init; }

    public required RepairRequests Repairs { get; init; }

    public required TimeProvider Time { get; init; }

    public required ILogger Logger { get; init; }

    /// <summary>
    /// The prefix of the cluster that this one is a copy of; null if there is none, or it is not known yet.
    /// </summary>
    public string? Origin { get; set; }

    public bool CopiesOrigin { get; set; }

    public Turns Sweeps { get; } = new(ConcurrentCleanups);

    public Turns Checks { get; } = new(ConcurrentChecks);

    /// <summary>Separate, so that they never delay an eviction that is due.</summary>
    public Turns EarlyChecks { get; } = new(ConcurrentEarlyChecks);

    /// <summary>The largest object that a merge may build now.</summary>
    public int MergeBytes => HeapPressure.OfProcess.ScaleObject(Options.ObjectBytes);

    /// <summary>A broker that has backups off does not know which objects the other brokers' backups need.</summary>
    public bool MayCollectGarbage =>
        Grace.BackupHorizon is not null || Discards.Rules() is { Options.Backup.IsEnabled: false };

    public long Failures => Volatile.Read(ref _failures);

    /// <summary>Like <see cref="KeepFrom"/>, but keeps everything if these rules no longer apply.</summary>
    public Func<PartitionId, Offset?> KeepUnless(PartitionRules rules) =>
        id => rules.StillApply(Discards.RulesOf(id)) ? KeepFrom(id) : Offset.Zero;

    /// <param name="work">What the task does, for the log.</param>
    public RetriedTask NewTask(PartitionId id, string work) => new(Time, (failure, isFirst) =>
    {
        Interlocked.Increment(ref _failures);
        if (isFirst)
            UploadLog.Failed(Logger, failure is IOException ? null : failure, id, work, failure.Message);
    });
}
