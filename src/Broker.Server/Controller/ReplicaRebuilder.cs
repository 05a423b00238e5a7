using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Controller.Messages;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller;

/// <summary>
/// Re-replicates the partitions of brokers that have been offline for too long. It checks twice a second, only on the
/// metadata leader, and commits the new targets. The partitions' leaders do the rest, as for any reassignment.
/// </summary>
/// <param name="decisions">Shared with the other components of this broker that propose metadata changes.</param>
/// <param name="options">Returns the current options. The delay is read only once, at construction.</param>
/// <param name="sight">Excludes target brokers that are unreachable or whose disk would fill up.</param>
internal sealed class ReplicaRebuilder(
    DecisionQueue decisions,
    IMetadataLog log,
    IBrokerProbe sight,
    Func<RebuildOptions> options,
    TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long disk reports are reused. Disks fill slowly, and the planner counts the moves made since.
    /// </summary>
    private static readonly TimeSpan DiskPause = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan MaxBacklogAge = TimeSpan.FromMinutes(1);

    private readonly BrokerAbsence _absence = new(options().Delay);
    private readonly long _epoch = time.GetTimestamp();
    private readonly SortedDictionary<RebuildObstacle, string> _told = [];
    private DiskSurvey _disks = DiskSurvey.Nothing;
    private TimeSpan? _disksSeen;
    private long _term = -1;

    /// <summary>The latest plans with and without disk reports. A plan takes time for each partition.</summary>
    private Planned? _surveyed, _unsurveyed;
    private RebuildBacklog? _backlog;
    private TimeSpan _backlogAt;

    /// <summary>Adds the replicas that partitions never had.</summary>
    public ReplicaGrowth? Growth { get; init; }

    private TimeSpan Now => time.GetElapsedTime(_epoch);

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Pause, SharedTick.Of(time));
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            if (!options().IsOn || !decisions.Leads)
            {
                ForgetPlans();
                continue;
            }

            await LookAsync(cancellation);
            if (Growth is not null)
                await Growth.AdvanceAsync(cancellation);
        }
    }

    private async Task LookAsync(CancellationToken cancellation)
    {
        ClusterImage image = log.Image;
        Follow(log.Leadership.Term);
        IReadOnlySet<BrokerId> overdue = _absence.Overdue(image, Now)
            .Where(broker => !image.IsInMaintenance(broker)).ToImmutableSortedSet();
        Rebuild found = PlanOn(image, overdue, DiskSurvey.Nothing);

        // The brokers' reports also show which of the running rebuilds are blocked, and so take no slot.
        if (!found.Targets.IsEmpty || found.HasQueued)
        {
            await LookAtDisksAsync(image, cancellation);
            found = PlanOn(log.Image, overdue, _disks);
        }

        Tell(found.Stuck, overdue);
        if (found.Targets.IsEmpty)
            return;

        Rebuild decided = found;
        ControllerReply reply = await decisions.DecideAsync(
            now => Decision.Of(
                (decided = PlanOn(now, overdue, _disks)).Plan, new ControllerReply(ControllerStatus.Done)),
            cancellation);
        if (reply.Status != ControllerStatus.Done)
            return;

        string brokers = string.Join(", ", overdue);
        if (decided.Targets.Except(decided.Reverted).ToList() is [var first, ..] rebuilt)
            ControllerLog.Rebuilds(logger, brokers, options().Delay, rebuilt.Count, NameOf(first));
        foreach (PartitionTarget target in decided.Reverted)
            ControllerLog.MoveReverted(logger, NameOf(target), brokers, string.Join(',', target.Replicas));
    }

    private void ForgetPlans() => (_surveyed, _unsurveyed, _backlog) = (null, null, null);

    private void Follow(long term)
    {
        if (term == _term)
            return;

        _term = term;
        _absence.Restart();
        _told.Clear();
        _disksSeen = null;
    }

    private async Task LookAtDisksAsync(ClusterImage image, CancellationToken cancellation)
    {
        if (_disksSeen is { } seen && Now - seen < DiskPause)
            return;

        _disks = await sight.AskDisksAsync(
            image.Brokers.Values.Where(broker => broker.IsAlive).Select(broker => broker.Id), cancellation);
        _disksSeen = Now;
    }

    // A broker that is alive again in this image no longer counts as overdue.
    private Rebuild PlanOn(ClusterImage image, IReadOnlySet<BrokerId> overdue, DiskSurvey disks)
    {
        ImmutableSortedSet<BrokerId> lost = [.. overdue.Where(broker => !image.IsAlive(broker))];
        if (lost.IsEmpty)
        {
            ForgetPlans();
            return Rebuild.Nothing;
        }

        ImmutableSortedSet<BrokerId> doubted = [.. image.Brokers.Keys.Where(
            each => sight.Seen(each) is null || disks.Silent.Contains(each) || image.IsInMaintenance(each))];
        int slots = options().ConcurrentPartitions;
        if (Now - _backlogAt < MaxBacklogAge && _backlog?.Next(image, lost, doubted, disks.Reports, slots) is { } next)
            return next;

        _backlog = null;
        bool isSurveyed = !ReferenceEquals(disks, DiskSurvey.Nothing);
        ref Planned? last = ref isSurveyed ? ref _surveyed : ref _unsurveyed;
        if (last is null || (last.Index, last.Slots) != (image.Index, slots) || !ReferenceEquals(last.Disks, disks)
            || !lost.SetEquals(last.Lost) || !doubted.SetEquals(last.Doubted))
        {
            Rebuild plan = RebuildPlanner.Make(image, lost, doubted, disks.Reports, slots);
            last = new Planned(image.Index, slots, disks, lost, doubted, plan);
            if (isSurveyed && plan.HasQueued && plan.Reverted.IsEmpty && RebuildBacklog.SizeFor(image) is > 0 and var n)
            {
                Rebuild ahead = RebuildPlanner.Make(image, lost, doubted, disks.Reports, slots + n);
                (_backlog, _backlogAt) = (ahead.Reverted.IsEmpty ? new RebuildBacklog(image, lost, ahead) : null, Now);
            }
        }

        return last.Plan;
    }

    // Logs each obstacle once per set of offline brokers, not on every check.
    private void Tell(ImmutableArray<StuckPartition> stuck, IReadOnlySet<BrokerId> overdue)
    {
        string brokers = string.Join(", ", overdue);
        foreach (RebuildObstacle obstacle in Enum.GetValues<RebuildObstacle>())
        {
            StuckPartition[] held = [.. stuck.Where(partition => partition.Obstacle == obstacle)];
            if (held.Length == 0)
                _told.Remove(obstacle);
            else if (_told.GetValueOrDefault(obstacle) != brokers)
                Tell(obstacle, _told[obstacle] = brokers, held);
        }
    }

    private void Tell(RebuildObstacle obstacle, string brokers, StuckPartition[] held)
    {
        string first = $"{held[0].Topic}/{held[0].Partition}";
        Action<ILogger, string, int, string> say = obstacle switch
        {
            RebuildObstacle.NoRoom => ControllerLog.NoRoomToRebuild,
            RebuildObstacle.DisksFull => ControllerLog.DisksFullToRebuild,
            _ => ControllerLog.NoMajorityToRebuild,
        };
        say(logger, brokers, held.Length, first);
    }

    private string NameOf(PartitionTarget target) => $"{log.Image.FindTopic(target.Topic)?.Name}/{target.Partition}";

    private sealed record Planned(
        long Index,
        int Slots,
        DiskSurvey Disks,
        IReadOnlySet<BrokerId> Lost,
        IReadOnlySet<BrokerId> Doubted,
        Rebuild Plan);
}
