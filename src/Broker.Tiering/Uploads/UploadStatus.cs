using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Health;
using Broker.Server.Monitoring;

namespace Broker.Tiering.Uploads;

/// <summary>The totals of a broker's tiered replicas, for health and metrics.</summary>
internal sealed record UploadStatus(long LagBytes, TimeSpan LongestWait, long RemoteBytes)
{
    public static readonly UploadStatus Empty = new(0, TimeSpan.Zero, 0);

    public ImmutableList<PartitionId> Stuck { get; init; } = [];

    public ImmutableList<PartitionId> Incomplete { get; init; } = [];

    /// <summary>The replicas that cannot evict, in any role. The other totals are those of leaders.</summary>
    public ImmutableList<PartitionId> Blocked { get; init; } = [];

    /// <summary>The problem of the first blocked replica.</summary>
    public string? BlockedBy { get; init; }

    /// <summary>The partitions that may still need the prefix of the original cluster.</summary>
    public ImmutableList<PartitionId> Dependent { get; init; } = [];

    public string? CopyProblem { get; init; }

    public static void Register(
        HealthConditions health, BrokerMeter meter, UploadResources shared, Func<UploadStatus> status)
    {
        Warn("remote_upload_stuck", now => now.Stuck, now =>
            $"tiered partitions have uploaded nothing for up to {now.LongestWait.TotalSeconds:F0} s, so their new "
            + "records cannot be evicted and the disks will fill. The broker's log has the cause.");
        Warn("remote_manifest_incomplete", now => now.Incomplete, _ =>
            "tiered partitions lost their manifest, and not all their records were found in the bucket. The broker's "
            + "log has the offsets. Delete the records below them to clear this warning.");
        Warn("remote_copy_dependent", now => now.Dependent, now =>
            $"tiered partitions of this copy still read from {shared.Origin}. Keep the backup point pinned there until "
            + $"this warning ends. Copying: {now.CopyProblem ?? "in progress"}", Severity.Note);
        Warn("remote_eviction_blocked", now => now.Blocked, now =>
            $"tiered replicas keep segments whose upload they cannot confirm, so the disk will fill. {now.BlockedBy}");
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

        void Warn(
            string kind, Func<UploadStatus, ImmutableList<PartitionId>> find, Func<UploadStatus, string> text,
            Severity severity = Severity.Warning) =>
            health.Add(
                kind, severity,
                () => status() is var now && find(now).Count is > 0 and int count ? $"{count} {text(now)}" : null,
                (image, message) =>
                    [.. Affected.MentionedTopics(image, message), .. Affected.Partitions(image, find(status()))]);
    }

    public UploadStatus Add(PartitionId id, TieredLeader leader) => this with
    {
        LagBytes = LagBytes + leader.LagBytes,
        LongestWait = leader.Wait > LongestWait ? leader.Wait : LongestWait,
        RemoteBytes = RemoteBytes + leader.RemoteBytes,
        Stuck = leader.IsStuck ? Stuck.Add(id) : Stuck,
        Incomplete = leader.IsIncomplete ? Incomplete.Add(id) : Incomplete,
        Dependent = leader.OriginCopy.IsDependent ? Dependent.Add(id) : Dependent,
        CopyProblem = CopyProblem ?? leader.OriginCopy.Problem,
    };

    public UploadStatus Add(PartitionId id, Evictor evictor) => evictor.Problem is { } problem
        ? this with { Blocked = Blocked.Add(id), BlockedBy = BlockedBy ?? problem }
        : this;
}
