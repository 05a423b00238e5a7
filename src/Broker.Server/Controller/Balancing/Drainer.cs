using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Controller.Messages;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller.Balancing;

/// <summary>
/// Empties the brokers whose drain has started, on the metadata leader. It plans from the image, so a new leader
/// continues, and a move that was reverted is planned again. An operator requested these moves, so the balancer's pause
/// and concurrency limit do not apply.
/// </summary>
internal sealed class Drainer(
    DecisionQueue decisions,
    IMetadataLog log,
    IBrokerProbe probe,
    Func<ClusterImage, BalancerOptions> options,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>Bounds the size of one metadata record.</summary>
    private const int MaxBatch = 500;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PlanInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    private volatile Drain[] _drains = [];

    /// <summary>Why a drain is stuck, without topic names; null if none is, or another broker leads.</summary>
    public string? DescribeStuck() => _drains.Select(drain => drain.Stuck).OfType<string>().FirstOrDefault();

    public IEnumerable<BrokerId> StuckBrokers => _drains.Where(at => at.Stuck is not null).Select(at => at.Broker);

    /// <summary>The partitions that the stuck drains still have to move.</summary>
    public IEnumerable<PartitionId> Remaining(ClusterImage image) =>
        StuckBrokers.SelectMany(broker => DrainMoves.ReplicasOn(image, broker));

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Tick, SharedTick.Of(time));
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            _drains = [.. log.Image.Brokers.Keys.Where(broker => decisions.Leads && log.Image.IsDrainStarted(broker))
                .Select(broker => Array.Find(_drains, drain => drain.Broker == broker) ?? new Drain(broker))];
            foreach (Drain drain in _drains)
            {
                if (drain.PlannedAt is { } last && time.GetElapsedTime(last) < PlanInterval)
                    continue;

                drain.PlannedAt = time.GetTimestamp();
                drain.Stuck = await AdvanceAsync(drain, cancellation) is { } cause
                    ? $"the drain of broker {drain.Broker} is stuck, because {cause}"
                    : null;
            }
        }
    }

    /// <returns>The obstacle and its remedy, or null.</returns>
    private async Task<string?> AdvanceAsync(Drain drain, CancellationToken cancellation)
    {
        if (!DrainMoves.ReplicasOn(log.Image, drain.Broker).Any())
            return null;

        DiskSurvey disks = await probe.AskDisksAsync(log.Image.Brokers.Keys.Where(log.Image.IsAlive), cancellation);
        if (TryPlan(log.Image, drain.Broker, disks) is not { } moves)
            return "planning failed: report the error in the metadata leader's log";
        if (moves.Ready.Count > 0)
            await StartMovesAsync(drain.Broker, disks, cancellation);
        return (moves.NoDestination ?? moves.NoMajority)?.Describe(withName: false)
            ?? CheckRunningMoves(log.Image, drain, disks.Reports);
    }

    private async Task StartMovesAsync(BrokerId broker, DiskSurvey disks, CancellationToken cancellation)
    {
        PartitionTarget[] targets = [];
        if ((await decisions.DecideAsync(Decide, cancellation)).Status == ControllerStatus.Done && targets.Length > 0)
            BalancerLog.Draining(logger, broker, targets.Length);

        // Plans again, because a cancellation or another move may have been committed meanwhile.
        Decision Decide(ClusterImage image)
        {
            targets = [.. (TryPlan(image, broker, disks)?.Ready ?? []).Take(MaxBatch).Select(move =>
                new PartitionTarget(image.Topics[move.Partition.Topic].Id, move.Partition.Partition, [.. move.To]))];
            return new(targets.Length == 0 ? [] : [new PartitionsReassigned([.. targets])], new(ControllerStatus.Done));
        }
    }

    private DrainMoves? TryPlan(ClusterImage image, BrokerId broker, DiskSurvey disks)
    {
        try
        {
            return image.IsDrainStarted(broker)
                ? DrainMoves.Make(image, broker, disks.Reports, options(image).Limits, disks.Silent)
                : DrainMoves.None;
        }
        catch (Exception failure)
        {
            // Every metadata leader in turn would fail on the same input, so this must not stop the broker.
            BalancerLog.PlanFailed(logger, failure);
            return null;
        }
    }

    private string? CheckRunningMoves(ClusterImage image, Drain drain, IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        const string Remedy = "check their brokers, disks and throttles with `broker cluster reassignments`";
        PartitionId[] left = [.. DrainMoves.ReplicasOn(image, drain.Broker)];
        long copied = left.Sum(id => image.FindPartition(id)!.Adding.Sum(
            broker => disks.GetValueOrDefault(broker)?.Replicas.GetValueOrDefault(id) ?? 0));
        if (drain.Progress != (left.Length, copied))
            (drain.Progress, drain.ProgressAt) = ((left.Length, copied), time.GetTimestamp());

        int blocked = left.Count(id => MoveOutlook.IsBlocked(image, id, disks));
        return blocked > 0 ? $"{blocked} move(s) wait for a broker: {Remedy}"
            : time.GetElapsedTime(drain.ProgressAt) >= StallTimeout
                ? $"{left.Length} move(s) made no progress for {StallTimeout.TotalMinutes} minutes: {Remedy}"
            : null;
    }

    /// <summary>This leader's timers for one drain. Other threads read only <see cref="Stuck"/>.</summary>
    private sealed class Drain(BrokerId broker)
    {
        public BrokerId Broker => broker;

        public long? PlannedAt { get; set; }

        public (int ReplicasLeft, long BytesCopied)? Progress { get; set; }

        public long ProgressAt { get; set; }

        public string? Stuck { get; set; }
    }
}
