using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Elections;

// A leadership moves for the first of these reasons that holds:
//   the broker stops or is in maintenance   to the best replica, at once
//   a link is down                          to the best replica that reaches more of the others
//   another replica is preferred            to that one, at a limited rate, unless it reaches fewer
// The second raises the number of links and the third never lowers it, so leadership comes to rest.

/// <summary>
/// Decides which of this broker's leaderships move, and where. Each leader decides by itself: a conflicting decision
/// elsewhere costs only a rejected transfer.
/// </summary>
/// <param name="rank">Returns a ranking by the current state of the cluster.</param>
/// <param name="reportOf">Returns a partition's leadership report; null if this broker does not lead it.</param>
internal sealed partial class LeadershipMover(
    BrokerId self,
    ReplicaHost host,
    MetadataWatch watch,
    Func<LeaderRanking> rank,
    Func<PartitionId, LeadershipReport?> reportOf,
    LiveOptions options,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>An operator waits for requested transfers, and has accepted that they pause writes.</summary>
    private const int RequestedAtOnce = 64;

    /// <summary>Brokers notice a crash or a start at different moments, which is no reason to move.</summary>
    private const int RoundsToConfirmLinks = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly PreferredLeaders _preferred = new(self, options.Own.Leadership.RebalanceDelay);
    private readonly long _epoch = time.GetTimestamp();
    private readonly ChangedPartitions _elected = new();
    private readonly TransferSchedule _schedule = new();
    private long _preferences = -1;

    /// <summary>Delays the transfers to preferred leaders, because a backup point needs stable leaders.</summary>
    public BackupPause Pause { get; } = new();

    private int Rate => options.At(watch.Image).Leadership.RebalanceRate;

    public async Task RunAsync(Func<TimeSpan> diskLatency, CancellationToken cancellation)
    {
        watch.LeaderTold += OnLeaderReported;
        for (int roundsWithBetterPeer = 0; ;)
        {
            await Task.Delay(Interval, SharedTick.Of(time), cancellation);
            LeaderRanking ranking = rank();
            roundsWithBetterPeer = ranking.IsAnyPeerBetterConnected ? roundsWithBetterPeer + 1 : 0;
            if (watch.Image.IsInMaintenance(self))
            {
                await MoveAllAsync(ranking.TakeBest, cancellation);
            }
            else if (roundsWithBetterPeer >= RoundsToConfirmLinks)
            {
                roundsWithBetterPeer = 0;
                foreach ((Replica moved, BrokerId to) in await MoveAllAsync(ranking.TakeBetterConnected, cancellation))
                    LogBetterConnected(logger, moved.Id, to);
            }
            else if (options.At(watch.Image).Leadership.IsRebalanced)
            {
                await MoveToPreferredAsync(ranking, diskLatency, cancellation);
            }
        }
    }

    /// <summary>Runs the transfers that an operator has requested. Any thread.</summary>
    public async Task<ImmutableArray<ElectionOutcome>> MoveAsync(
        ImmutableArray<Handover> requests, CancellationToken cancellation)
    {
        List<(Replica Replica, BrokerId To)> transfers = [.. requests.SelectMany(TransferOf)];
        HashSet<PartitionId> led = [.. transfers.Select(each => each.Replica.Id)];
        HashSet<PartitionId> moved =
            [.. (await host.TransferAsync(transfers, cancellation, RequestedAtOnce)).Select(each => each.Replica.Id)];
        return
        [
            .. requests.Select(request => moved.Contains(request.Partition) ? ElectionOutcome.Elected
                : led.Contains(request.Partition) ? ElectionOutcome.PreferredNotAvailable
                : ElectionOutcome.NotLeader),
        ];
    }

    /// <summary>Empty if this broker does not lead the partition.</summary>
    private (Replica Replica, BrokerId To)[] TransferOf(Handover request) =>
        host.Find(request.Partition) is { Status.IsLeader: true } replica ? [(replica, request.To)] : [];

    private Task<List<(Replica Replica, BrokerId To)>> MoveAllAsync(
        Func<PartitionId, IEnumerable<BrokerId>, BrokerId?> choose, CancellationToken cancellation) =>
        host.TransferAsync(
            from replica in host.Replicas
            where replica.Status.IsLeaderReady
            let next = choose(replica.Id, replica.Status.InSync)
            where next is not null
            select (replica, next.Value),
            cancellation);

    private async Task MoveToPreferredAsync(
        LeaderRanking ranking, Func<TimeSpan> diskLatency, CancellationToken cancellation)
    {
        if (watch.Preferences != _preferences)
            _preferred.Retry(_schedule.Clear());

        foreach (Handover due in _schedule.NextRound(_preferred.Misplaced.Count(), Rate, FindDue))
        {
            while (Pause.Pending is { } paused)
                await paused.OrCancelledAsync(cancellation);

            // Votes that take this long to flush would leave the partition without a leader for several elections.
            if (diskLatency() > options.Own.Raft.ElectionMin)
                break;

            if (_preferred.IsDue(due, reportOf(due.Partition)) && ranking.LinkGain(due.Partition, due.To) >= 0
                && await host.TransferAsync(TransferOf(due), cancellation) is [_])
            {
                LogPreferred(logger, due.Partition, due.To);
            }

            await Task.Delay(Interval / Rate, time, cancellation);
        }
    }

    // Enabling the transfers or ending maintenance changes the preferences, so a scan then finds what this skips.
    private void OnLeaderReported(PartitionId partition, BrokerId leader)
    {
        ClusterImage image = watch.Image;
        if (leader == self && options.At(image).Leadership.IsRebalanced && !image.IsInMaintenance(self))
            _elected.Add(partition);
    }

    // While the preferences are unchanged, only new leaderships and the misplaced ones need a look.
    private IReadOnlyList<Handover> FindDue(int limit)
    {
        SortedSet<PartitionId> candidates = _elected.Take();
        long preferences = watch.Preferences;
        if (preferences != _preferences)
            candidates.UnionWith(host.Replicas.Where(each => each.Status.IsLeader).Select(each => each.Id));
        _preferences = preferences;
        candidates.UnionWith(_preferred.Misplaced);

        List<LeadershipReport> led = [];
        foreach (PartitionId id in candidates)
        {
            if (host.Find(id)?.Status is not { IsLeader: true } status)
                continue;
            if (status.IsLeaderReady && reportOf(id) is { } report)
                led.Add(report);
            else
                _elected.Add(id);
        }

        return _preferred.Decide(watch.Image, led, time.GetElapsedTime(_epoch), limit);
    }

    [LoggerMessage(2208, LogLevel.Information, "{Partition}: transferring leadership to preferred leader {Broker}.")]
    private static partial void LogPreferred(ILogger logger, PartitionId partition, BrokerId broker);

    [LoggerMessage(2220, LogLevel.Information,
        "{Partition}: transferred leadership to broker {Broker}, which reaches more replicas.")]
    private static partial void LogBetterConnected(ILogger logger, PartitionId partition, BrokerId broker);
}
