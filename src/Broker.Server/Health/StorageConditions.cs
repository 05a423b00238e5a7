using Broker.Model;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Health;

/// <summary>Reports a full disk, a compaction backlog, and replicas that lost their checkpoint.</summary>
internal static class StorageConditions
{
    private const string FreeSpace = "Delete records or topics, lower retention, or grow the disk.";

    private static readonly TimeSpan MaxCompactionDelay = TimeSpan.FromHours(1);

    public static void Register(HealthConditions health, ReplicaHost host, DiskReserve reserve)
    {
        health.Add(
            "disk_full", Severity.Failure, () => DescribeFullDisk(host, reserve),
            (image, _) => Affected.Partitions(
                image, host.Replicas.Where(each => each.BlockedSnapshotBytes is not null).Select(each => each.Id)));
        health.AddOwn("disk_reserve_exhausted", Severity.Failure, () => reserve.IsExhausted
            ? $"The disk reserve is used up, so consumers cannot join, commit or acknowledge. {FreeSpace}"
            : null);
        health.Add(
            "compaction_backlog", Severity.Note, () => DescribeBacklog(host.CompactionBacklogAge),
            (image, _) => Affected.Partitions(image, host.DueForCompaction(MaxCompactionDelay)));
        health.Add(
            "state_lost", Severity.Failure,
            () => host.Replicas.Count(IsWaiting) is > 0 and int count
                ? $"{count} partition(s) without a leader lost their checkpoint on this broker. Start their other "
                    + "replicas. If no copy exists, run `broker topic accept-state-loss`."
                : null,
            (image, _) => Affected.Partitions(image, host.Replicas.Where(IsWaiting).Select(replica => replica.Id)));
    }

    private static string? DescribeFullDisk(ReplicaHost host, DiskReserve reserve)
    {
        long[] snapshots = [.. host.Replicas.Select(replica => replica.BlockedSnapshotBytes).OfType<long>()];
        string waiting = snapshots is [] ? ""
            : $"{snapshots.Length} replica(s) cannot catch up until the disk has {ByteText.Of(snapshots.Sum())} free "
                + "for their leaders' snapshots. ";
        return reserve.IsShort ? $"The disk is full, so new records are refused. {waiting}{FreeSpace}"
            : snapshots is not [] ? waiting + FreeSpace
            : host.Replicas.Any(replica => replica.Status.IsStorageFull)
                ? "The disk is full or refuses writes. Free disk space, and check the broker's log."
                : null;
    }

    private static string? DescribeBacklog(TimeSpan age) => age < MaxCompactionDelay
        ? null
        : $"A partition has been due for compaction for {(long)age.TotalMinutes} minutes. Check for lagging replicas "
            + "and for compaction errors in the broker's log, or raise log.cleaner.io.max.bytes.per.second. "
            + "Raising log.cleaner.threads or log.cleaner.dedupe.buffer.size needs the config file and a restart.";

    private static bool IsWaiting(Replica replica) =>
        replica.Status is { LacksState: true } status && status.Leader == BrokerId.None;
}
