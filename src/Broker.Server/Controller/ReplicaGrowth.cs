using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Controller.Balancing;
using Broker.Server.Controller.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller;

/// <summary>
/// The step of the <see cref="ReplicaRebuilder"/> that starts the reassignments of the <see cref="GrowthPlanner"/>. It
/// plans from the image, so a new metadata leader continues.
/// </summary>
/// <param name="voters">Returns the number of metadata voters.</param>
internal sealed class ReplicaGrowth(
    DecisionQueue decisions,
    IMetadataLog log,
    IBrokerProbe probe,
    Func<ClusterImage, BrokerOptions> options,
    Func<int> voters,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>Each plan needs fresh disk reports, because it does not count the copies that have finished.</summary>
    private static readonly TimeSpan PlanInterval = TimeSpan.FromSeconds(1), RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>The last input for which no partition had to grow. Checking takes time for each partition.</summary>
    private (long Index, int Voters) _complete;
    private long? _plannedAt;
    private volatile string? _obstacle;

    /// <summary>Why a partition could not grow at the last attempt, with the remedy. Any thread.</summary>
    public string? Obstacle => _obstacle;

    public GrowthTargets TargetsIn(ClusterImage image)
    {
        (BrokerOptions now, int count) = (options(image), voters());
        return new(
            now.Topics.ReplicationFactorFor(count),
            InternalReplicas.OfOffsets(now, count),
            InternalReplicas.OfTransactions(now, count));
    }

    public async Task AdvanceAsync(CancellationToken cancellation)
    {
        ClusterImage image = log.Image;
        (long, int) input = (image.Index, voters());
        TimeSpan interval = _obstacle is null ? PlanInterval : RetryInterval;
        if (input == _complete || (_plannedAt is { } last && time.GetElapsedTime(last) < interval))
            return;

        _plannedAt = time.GetTimestamp();
        if (GrowthPlanner.Find(image, TargetsIn(image), ExemptIn(image)) is [])
        {
            (_complete, _obstacle) = (input, null);
            return;
        }

        DiskSurvey disks = await probe.AskDisksAsync(image.Brokers.Keys.Where(image.IsAlive), cancellation);
        Growth? growth = null;
        ControllerReply reply = await decisions.DecideAsync(
            now => new Decision((growth = TryPlan(now, disks)).Records, new(ControllerStatus.Done)), cancellation);
        _obstacle = growth?.Obstacle;
        if (reply.Status == ControllerStatus.Done && growth?.Targets is [var first, ..] started)
        {
            string name = $"{log.Image.FindTopic(first.Topic)?.Name}/{first.Partition}";
            ControllerLog.AddsReplicas(logger, started.Count, name);
        }
    }

    private Predicate<string> ExemptIn(ClusterImage image) =>
        new TopicPatterns(options(image).Topics.AllowedUnreplicated).Matches;

    private Growth TryPlan(ClusterImage image, DiskSurvey disks)
    {
        BrokerOptions now = options(image);
        try
        {
            return GrowthPlanner.Make(
                image, TargetsIn(image), ExemptIn(image), disks.Reports, now.Balancer.Limits,
                now.Rebuilds.ConcurrentPartitions);
        }
        catch (Exception failure)
        {
            // Every metadata leader in turn would fail on the same input, so this must not stop the broker.
            BalancerLog.PlanFailed(logger, failure);
            return new([], [], "planning failed: report the error in the metadata leader's log");
        }
    }
}
