using Broker.Server.Health;
using Broker.Server.Monitoring;

namespace Broker.Tiering.Uploads;

/// <summary>The totals of a broker's tiered replicas, for health and metrics.</summary>
internal sealed record UploadStatus(long LagBytes, TimeSpan LongestWait, long RemoteBytes, int Stuck, int Incomplete)
{
    public static readonly UploadStatus Empty = new(0, TimeSpan.Zero, 0, 0, 0);

    /// <summary>The replicas that cannot evict, in any role. The other totals are those of leaders.</summary>
    public int Blocked { get; init; }

    /// <summary>The problem of the first blocked replica.</summary>
    public string? BlockedBy { get; init; }

    /// <summary>The partitions that may still need the prefix of the original cluster.</summary>
    public int Dependent { get; init; }

    public string? CopyProblem { get; init; }

    public static void Register(
        HealthConditions health, BrokerMeter meter, UploadResources shared, Func<UploadStatus> status)
    {
        health.Add("remote_upload_stuck", Severity.Warning, () => status() is { Stuck: > 0 } now
            ? $"{now.Stuck} tiered partitions have uploaded nothing for up to {now.LongestWait.TotalSeconds:F0} s, so "
                + "their new records cannot be evicted and the disks will fill. The broker's log has the cause."
            : null);
        health.Add("remote_manifest_incomplete", Severity.Warning, () => status() is { Incomplete: > 0 } now
            ? $"{now.Incomplete} tiered partitions lost their manifest, and not all their records were found in the "
                + "bucket. The broker's log has the offsets. Delete the records below them to clear this warning."
            : null);
        health.Add("remote_copy_dependent", Severity.Warning, () => status() is { Dependent: > 0 } now
            ? $"{now.Dependent} tiered partitions of this copy still read from {shared.Origin}. Keep the backup point "
                + $"pinned there until this warning ends. Copying: {now.CopyProblem ?? "in progress"}"
            : null);
        health.Add("remote_eviction_blocked", Severity.Warning, () => status() is { Blocked: > 0 } now
            ? $"{now.Blocked} tiered replicas keep segments whose upload they cannot confirm, so the disk will fill. "
                + now.BlockedBy
            : null);
        meter.Gauge(
            "broker.remote.upload.lag", "By", "Stable bytes of led partitions that are not uploaded.",
            () => status().LagBytes);
        meter.Gauge(
            "broker.remote.upload.age", "s", "The longest that a led partition has waited for an upload.",
            () => (long)status().LongestWait.TotalSeconds);
        meter.Gauge(
            "broker.remote.size", "By", "Bytes of led partitions in remote storage.", () => status().RemoteBytes);
        meter.Counters(
            "broker.remote.uploaded", "By", "Bytes of tiered topics that were uploaded, including merges.",
            () => [meter.Measure(shared.Uploader.UploadedBytes)]);
        meter.Counter(
            "broker.remote.upload.failures", "Uploads, merges and cleanups that failed and will be retried.",
            () => shared.Failures);
        meter.Counter(
            "broker.remote.deleted.objects", "Unused objects of tiered topics that were deleted.",
            () => shared.Collector.Deleted);
    }

    public UploadStatus Add(TieredLeader leader) => this with
    {
        LagBytes = LagBytes + leader.LagBytes,
        LongestWait = leader.Wait > LongestWait ? leader.Wait : LongestWait,
        RemoteBytes = RemoteBytes + leader.RemoteBytes,
        Stuck = Stuck + (leader.IsStuck ? 1 : 0),
        Incomplete = Incomplete + (leader.IsIncomplete ? 1 : 0),
        Dependent = Dependent + (leader.OriginCopy.IsDependent ? 1 : 0),
        CopyProblem = CopyProblem ?? leader.OriginCopy.Problem,
    };

    public UploadStatus Add(Evictor evictor) =>
        evictor.Problem is { } problem ? this with { Blocked = Blocked + 1, BlockedBy = BlockedBy ?? problem } : this;
}
