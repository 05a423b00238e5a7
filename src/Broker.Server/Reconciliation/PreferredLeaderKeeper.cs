using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Transfers leaderships back to the preferred replicas, one at a time and at a limited rate. Each leader decides by
/// itself: a conflicting decision elsewhere costs only a rejected transfer. In maintenance mode it transfers every
/// leadership away instead.
/// </summary>
/// <param name="reportOf">Returns a partition's leadership report; null if this broker does not lead it.</param>
internal sealed class PreferredLeaderKeeper(
    BrokerId self,
    ReplicaHost host,
    MetadataWatch watch,
    Func<PartitionId, LeadershipReport?> reportOf,
    Func<BrokerId, PartitionId, bool> isWorseConnected,
    LiveOptions options,
    TimeProvider time,
    ILogger logger)
{
    private const int AtOnce = 8;
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    private readonly PreferredLeaders _preferred = new(self, options.Own.Leadership.RebalanceDelay);
    private readonly long _epoch = time.GetTimestamp();
    private readonly ChangedPartitions _elected = new();
    private readonly TransferSchedule _schedule = new();
    private long _preferences = -1;

    private int Rate => options.At(watch.Image).Leadership.RebalanceRate;

    public async Task RunAsync(Func<TimeSpan> diskLatency, CancellationToken cancellation)
    {
        watch.LeaderTold += OnLeaderReported;
        while (true)
        {
            await watch.UntilAsync(
                image => options.At(image).Leadership.IsRebalanced || image.IsInMaintenance(self),
                Timeout.InfiniteTimeSpan,
                cancellation);
            await Task.Delay(Look, time, cancellation);
            if (watch.Image.IsInMaintenance(self))
            {
                await LeaveAsync(cancellation);
                continue;
            }

            if (watch.Preferences != _preferences)
                _preferred.Retry(_schedule.Clear());

            foreach (Handover handover in _schedule.NextRound(_preferred.Misplaced.Count(), Rate, Due))
            {
                // Votes that take this long to flush would leave the partition without a leader for several elections.
                if (diskLatency() > options.Own.Raft.ElectionMin)
                    break;
                await GiveAsync(handover, cancellation);
                await Task.Delay(Look / Rate, time, cancellation);
            }
        }
    }

    // In maintenance, without the delay and the rate limit: an operator is waiting.
    private async Task LeaveAsync(CancellationToken cancellation)
    {
        LeaderSuccessors? successors = null;
        foreach (Replica[] some in host.Replicas.Where(replica => replica.Status.IsLeader).ToList().Chunk(AtOnce))
        {
            successors ??= new LeaderSuccessors(watch.Image, self);
            await Waiting.AllAsync(
                from replica in some
                let next = successors.Take(replica.Id, replica.Status.InSync)
                where next is not null
                select replica.TransferLeadershipAsync(next, cancellation));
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
    private IReadOnlyList<Handover> Due(int limit)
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

    private async Task GiveAsync(Handover handover, CancellationToken cancellation)
    {
        if (host.Find(handover.Partition) is { Status.IsLeader: true } replica
            && _preferred.IsDue(handover, reportOf(handover.Partition))
            && !isWorseConnected(handover.To, handover.Partition)
            && await replica.TransferLeadershipAsync(handover.To, cancellation))
            ReconciliationLog.GivenBack(logger, handover.Partition, handover.To);
    }
}
