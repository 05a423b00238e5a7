using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller.Balancing;

/// <summary>
/// The balancer's state during one term of the metadata leader: measurements, the plan and its timing. Nothing is
/// stored, so a new leader measures, waits and plans again. One caller at a time.
/// </summary>
internal sealed class BalancerRound
{
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxPlanAge = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    private readonly ILogger _logger;
    private (BrokerId, ProcessIncarnation, bool, bool, bool)[] _members = [];
    private IReadOnlySet<BrokerId> _crowded = new SortedSet<BrokerId>();
    private TimeSpan? _unevenSince;
    private MoveQueue? _preview;

    public BalancerRound(long term, IBrokerProbe sight, ILogger logger)
    {
        (Term, _logger) = (term, logger);
        Survey = new LoadSurvey(sight);
        Moves = new MoveTracker(Survey);
        Queue = new MoveQueue(BalancerPlan.Empty, TimeSpan.Zero, Survey);
    }

    public long Term { get; }

    public LoadSurvey Survey { get; }

    public MoveTracker Moves { get; }

    public MoveQueue Queue { get; private set; }

    public bool IsDue(BalancerOptions options, TimeSpan now) => now - _unevenSince >= options.Delay;

    /// <summary>Forgets the plan, while the balancer is disabled or paused.</summary>
    public void Suspend()
    {
        if (_members.Length > 0)
            (Queue, _members, _unevenSince) = (new MoveQueue(BalancerPlan.Empty, TimeSpan.Zero, Survey), [], null);
    }

    /// <summary>Measures and plans if it is time to, or if the cluster has changed.</summary>
    public async Task RefreshAsync(
        IMetadataLog log, BalancerOptions options, DiskLevels disks, TimeSpan now, CancellationToken token)
    {
        ClusterImage image = log.Image;
        IReadOnlySet<BrokerId> crowded = disks.Crowded(image);
        (BrokerId, ProcessIncarnation, bool, bool, bool)[] members = [.. image.Brokers.Values.Select(each => (
            each.Id, each.Process, each.IsAlive, each.IsDraining,
            image.IsInMaintenance(each.Id) || image.IsCordoned(each.Id)))];
        bool isRegrouped = !members.SequenceEqual(_members);
        bool isFinished = Queue is { IsStarted: true, Count: 0 } && !Moves.IsCopyingOwn(image);
        bool isOutdated = isRegrouped || !crowded.IsSubsetOf(_crowded) || now - Queue.MadeAt >= MaxPlanAge;
        if (isRegrouped || isFinished)
            _unevenSince = null;

        TimeSpan interval = IntervalOf(image, options);
        bool plans = isOutdated || ((isFinished || !Queue.IsStarted) && now - Queue.MadeAt >= interval);
        if (plans || Survey.IsOlderThan(interval, now))
            await Survey.TakeAsync(image, now, token);

        // After the survey, which a status request may cancel: the next tick must still see the change.
        (_members, _crowded) = (members, crowded);
        if (!plans)
            return;

        Queue = Plan(log.Image, options, now);
        _unevenSince = Queue.Count == 0 ? null : _unevenSince ?? now;
    }

    /// <summary>Measures for a status request, unless the last survey is recent.</summary>
    public Task MeasureAsync(ClusterImage image, BalancerOptions options, TimeSpan now, CancellationToken token) =>
        Survey.IsOlderThan(IntervalOf(image, options), now) ? Survey.TakeAsync(image, now, token) : Task.CompletedTask;

    /// <summary>A plan that is not carried out. A large cluster's plan is reused for a while.</summary>
    public async Task<MoveQueue> PreviewAsync(
        IMetadataLog log, BalancerOptions options, TimeSpan now, CancellationToken token)
    {
        if (_preview is not null && now - _preview.MadeAt < TimeSpan.FromSeconds(log.Image.Totals.Partitions / 5000))
            return _preview;

        await Survey.TakeAsync(log.Image, now, token);
        return _preview = Plan(log.Image, options, now);
    }

    /// <summary>The state of a balancer that is enabled and not paused.</summary>
    public (BalancerActivity State, string Message) Assess(BalancerOptions options, TimeSpan now)
    {
        if (Moves.Count > 0 && now - Moves.ProgressAt >= StallTimeout)
        {
            return (BalancerActivity.Stuck,
                $"{Moves.Count} reassignment(s) made no progress for {StallTimeout.TotalMinutes} minutes. Check their "
                + "brokers and throttles with `broker cluster reassignments`, or cancel them.");
        }

        string left = $"{Queue.Count} more planned, with {ByteText.Of(Queue.Bytes)} to copy";
        return Queue.Plan.Obstacle is { } obstacle ? (BalancerActivity.Stuck, obstacle)
            : Moves.Count > 0 || Queue.IsNextUrgent || (Queue.Count > 0 && IsDue(options, now))
                ? (BalancerActivity.Moving, $"{Moves.Count} move(s) running and {left}.")
            : Queue.Plan.Hold is { } hold
                ? (BalancerActivity.Waiting, $"{hold} Meanwhile replicas move only off full or draining brokers.")
            : Queue.Count > 0
                ? (BalancerActivity.Waiting, $"{Queue.Count} move(s) start in {SecondsLeft()} s if still needed.")
            : Queue.IsStarted || _members.Length == 0 ? (BalancerActivity.Waiting, "Measuring the brokers.")
            : (BalancerActivity.Balanced, "Replicas, bytes and leaders are as balanced as possible.");

        double SecondsLeft() => Math.Ceiling((options.Delay - (now - (_unevenSince ?? now))).TotalSeconds);
    }

    // Surveys and plans cost time for each partition, so a large cluster has them less often.
    private static TimeSpan IntervalOf(ClusterImage image, BalancerOptions options) => TimeSpan.FromSeconds(Math.Max(
        image.Totals.Partitions / 500.0, Math.Clamp(options.Delay.TotalSeconds, 1, SurveyInterval.TotalSeconds)));

    private MoveQueue Plan(ClusterImage image, BalancerOptions options, TimeSpan now)
    {
        try
        {
            return new MoveQueue(BalancerPlan.Make(image, Survey.Disks, Survey.Traffic, options.Limits), now, Survey);
        }
        catch (Exception failure)
        {
            // Every metadata leader in turn would fail on the same input, so this must not stop the broker.
            BalancerLog.PlanFailed(_logger, failure);
            const string obstacle = "Planning failed. Report the error in the metadata leader's log.";
            return new MoveQueue(new BalancerPlan([], null, obstacle), now, Survey);
        }
    }
}
