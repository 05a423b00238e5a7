using Broker.Replication;
using Broker.Server.Extensions;
using Broker.Server.Health;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Verifying;

/// <summary>Runs the scrub while this broker leads the metadata, and reports it.</summary>
/// <param name="latest">The latest point of this cluster; null unless this broker leads and knows it.</param>
internal sealed class ScrubService(
    StorageHost host, BackupArchive archive, RepairRequests repairs, Func<BackupPoint?> latest, ILogger logger)
{
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly RepairDispatch _dispatch = new(host, repairs, logger);
    private volatile BackupScrubber? _scrubber;

    public void Start()
    {
        _dispatch.Serve();
        host.Health.Add("backup_incomplete", Severity.Warning, DescribeLatest, (image, _) => Affected.Partitions(
            image, _scrubber?.State.LostIn(LossScope.LatestPoint).Select(each => each.Object.Partition) ?? []));
        host.Health.AddOwn(
            "backup_history_incomplete", Severity.Warning, () => DescribeHistory() ?? DescribeVanished());
        host.Health.AddOwn("backup_unverified", Severity.Warning, () => _scrubber?.Failure is { } failure
            ? $"The backup cannot be verified: {failure}. Check the permissions and the storage class."
            : null);
        host.Meter.Gauges(
            "broker.backup.verification.age", "s",
            "The time since all backup points were last verified; only on the metadata leader.",
            () => _scrubber?.State.Completed is { } at && at > DateTimeOffset.UnixEpoch
                ? [host.Meter.Measure((long)(host.Time.GetUtcNow() - at).TotalSeconds)]
                : []);
        host.Run(RunAsync);
    }

    private async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(Poll, host.Time, stopping);
            if (latest() is not { } known)
                continue;

            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            _scrubber = new BackupScrubber(
                archive, () => known = latest() ?? known, () => host.Options.Backup, _dispatch.RunAsync, host.Time,
                logger);
            Task running = _scrubber.RunAsync(ending.Token);
            try
            {
                while (latest() is not null)
                    await Task.Delay(Poll, host.Time, stopping);
            }
            finally
            {
                _scrubber = null;
                ending.Cancel();
                await running;
            }
        }
    }

    private string? DescribeLatest()
    {
        if (_scrubber?.State.LostIn(LossScope.LatestPoint) is not [{ Object: var first }, ..] lost)
            return null;

        return $"The latest backup point needs {lost.Length} missing or corrupt objects, such as "
            + $"{archive.NameOf(first.Key)}. The brokers upload what their disks still have. Put the rest "
            + "back, or delete their records; 'broker backup verify' lists them.";
    }

    private string? DescribeHistory() =>
        _scrubber?.State is { } state
        && state.CorruptPoints.Union(state.LostIn(LossScope.OlderPoints).Select(each => each.Point))
            is { IsEmpty: false } points
            ? $"Older backup points, such as {points.Max}, need missing or corrupt objects; see 'broker backup verify "
                + $"--point {points.Max}'. Put the objects back, let these points expire, or run 'broker backup prune'."
            : null;

    private string? DescribeVanished() => _scrubber?.Vanished is [.., long last] points
        ? $"{points.Count} backup points have vanished, such as {archive.NameOf(BackupArchive.KeyOf(last))}. Check the "
            + $"bucket's lifecycle rules. To accept the loss, delete {ExpectedPoints.Key} there."
        : null;
}
