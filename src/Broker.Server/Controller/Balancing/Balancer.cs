using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Balancing;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller.Messages;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller.Balancing;

/// <summary>
/// Carries out the planner's moves on the metadata leader, a few at a time. It only commits targets: the partitions'
/// leaders move the replicas, as for any reassignment. Thread-safe.
/// </summary>
/// <param name="options">Returns the effective options for an image.</param>
/// <param name="voters">Null if the metadata log has a fixed set of voters.</param>
internal sealed class Balancer(
    DecisionQueue decisions,
    IMetadataLog log,
    IBrokerProbe sight,
    DiskLevels disks,
    VoterRepair? voters,
    Func<ClusterImage, BalancerOptions> options,
    TimeProvider time,
    ILogger logger)
{
    private const int MaxListed = 1000;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly Turns _turn = new(1);
    private readonly long _epoch = time.GetTimestamp();
    private readonly ConcurrentDictionary<MoveReason, long> _started = new();
    private BalancerRound? _round;
    private volatile Summary? _summary;
    private long _startedBytes;

    /// <summary>As of the last tick; null unless this broker is the metadata leader.</summary>
    public Summary? Current => decisions.Leads ? _summary : null;

    public long StartedBytes => Interlocked.Read(ref _startedBytes);

    public long VoterChanges => voters?.Changes ?? 0;

    private TimeSpan Now => time.GetElapsedTime(_epoch);

    public long Started(MoveReason reason) => _started.GetValueOrDefault(reason);

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Tick, SharedTick.Of(time));
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            using var turn = await _turn.EnterAsync(cancellation);
            if (decisions.Leads)
                await TickAsync(Round(), cancellation);
            else
                (_round, _summary) = (null, null);
        }
    }

    /// <param name="isPreview">Lists the moves of a new plan instead of those that are queued.</param>
    public async Task<BalancerReport> DescribeAsync(bool isPreview, CancellationToken cancellation)
    {
        await Task.Yield();
        using var turn = await _turn.EnterAsync(cancellation);
        BalancerRound round = Round();
        BalancerOptions settings = options(log.Image);
        await PrepareAsync(round, settings, cancellation);
        MoveQueue queue = isPreview ? await round.PreviewAsync(log, settings, Now, cancellation) : round.Queue;
        await round.MeasureAsync(log.Image, settings, Now, cancellation);
        ClusterImage image = log.Image;
        round.Moves.Update(image, Now);
        Summary summary = Summarize(round, settings);
        return new BalancerReport(
            summary.State,
            summary.Message,
            round.Survey.Brokers(image),
            [.. round.Moves.Running.Take(MaxListed)],
            [.. queue.Moves.Take(MaxListed).Select(MoveTracker.ReportOf)],
            [.. round.Moves.Recent],
            queue.Count,
            queue.Bytes,
            image.Topics.Values.Sum(topic => topic.Partitions.Count(partition => partition.IsPinned)));
    }

    private BalancerRound Round()
    {
        long term = log.Leadership.Term;
        return _round = _round?.Term == term ? _round : new BalancerRound(term, sight, logger);
    }

    private async Task PrepareAsync(BalancerRound round, BalancerOptions settings, CancellationToken cancellation)
    {
        if (settings.IsActive(log.Image))
            await round.RefreshAsync(log, settings, disks, Now, cancellation);
        else
            round.Suspend();
        if (settings.IsOn(log.Image))
            round.Moves.Update(log.Image, Now);
    }

    private async Task TickAsync(BalancerRound round, CancellationToken cancellation)
    {
        BalancerOptions settings = options(log.Image);
        await PrepareAsync(round, settings, cancellation);
        if (settings.IsActive(log.Image))
        {
            int slots = settings.ConcurrentMoves - round.Moves.CountCopying(log.Image);
            List<PlannedMove> due = round.Queue.Take(slots, round.IsDue(settings, Now));
            if (due.Count > 0 || round.Moves.Doomed(log.Image).Any())
                await StartAsync(round, due, cancellation);
        }

        Summary summary = Summarize(round, settings);
        if (summary.State == BalancerActivity.Stuck && _summary?.State != BalancerActivity.Stuck)
            BalancerLog.Stuck(logger, summary.Message);
        _summary = summary;
    }

    private async Task StartAsync(BalancerRound round, List<PlannedMove> due, CancellationToken cancellation)
    {
        (PlannedMove Move, PartitionTarget Target)[] valid = [];
        ImmutableArray<PartitionTarget> cancelled = [];
        if ((await decisions.DecideAsync(Decide, cancellation)).Status != ControllerStatus.Done)
            return;

        foreach (PartitionTarget target in cancelled)
            BalancerLog.Cancelled(logger, new PartitionId(target.Topic, target.Partition));
        foreach ((PlannedMove move, PartitionTarget target) in valid)
        {
            round.Moves.Started(new PartitionId(target.Topic, target.Partition), move);
            _started[move.Reason] = Started(move.Reason) + 1;
            Interlocked.Add(ref _startedBytes, move.Bytes);
            BalancerLog.Moving(
                logger, move.Partition, string.Join(',', move.From), string.Join(',', move.To), move.Explanation);
        }

        // A pause that was committed meanwhile applies to these moves too.
        Decision Decide(ClusterImage image)
        {
            bool isActive = options(image).IsActive(image);
            valid =
            [
                .. from move in due
                   let target = round.Queue.TargetOf(image, move)
                   where isActive && target is not null
                   select (move, target!),
            ];
            cancelled = isActive ? [.. round.Moves.Doomed(image)] : [];
            ImmutableArray<PartitionTarget> targets = [.. cancelled, .. valid.Select(each => each.Target)];
            return new Decision(
                targets.IsEmpty ? [] : [new PartitionsReassigned(targets)], new ControllerReply(ControllerStatus.Done));
        }
    }

    private Summary Summarize(BalancerRound round, BalancerOptions settings)
    {
        (BalancerActivity state, string message) =
            !settings.IsOn(log.Image)
                ? (BalancerActivity.Disabled, "Start it with `broker cluster balancer enable`.")
            : settings.IsPaused
                ? (BalancerActivity.Paused, "No moves start until `broker cluster balancer resume`.")
            : voters?.Obstacle is { } obstacle ? (BalancerActivity.Stuck, obstacle)
            : round.Assess(settings, Now);
        int running = state == BalancerActivity.Disabled ? 0 : round.Moves.Count;
        BrokerId? blocker = voters?.Obstacle is null ? round.Queue.Plan.Blocker : voters.Blocker;
        return new Summary(state, message, running, round.Queue.Count, round.Queue.Bytes, blocker);
    }

    /// <param name="Blocker">The broker that a stuck balancer's obstacle is about, if any.</param>
    internal sealed record Summary(
        BalancerActivity State, string Message, int Running, int Planned, long PlannedBytes, BrokerId? Blocker);
}
