using Broker.Metadata;
using Broker.Model.Balancing;
using Broker.Server.Controller;
using Broker.Server.Controller.Balancing;
using Broker.Server.Health;
using Broker.Server.Reconciliation;

namespace Broker.Server.Monitoring;

/// <summary>The balancer's metrics and health conditions. Its gauges are 0 except on the metadata leader.</summary>
internal static class BalancerMonitor
{
    public static void Register(
        Balancer balancer, BlockedMoves blocked, IClusterView cluster, BrokerMeter meter, HealthConditions health)
    {
        meter.Gauges("broker.balancer.state", null, "1 for the balancer's current state.", () => meter.By(
            "state",
            Enum.GetValues<BalancerActivity>().Select(
                state => (state.ToString().ToLowerInvariant(), balancer.Current?.State == state ? 1L : 0))));
        meter.Gauge(
            "broker.balancer.moves.running", null, "Reassignments in progress.", () => balancer.Current?.Running ?? 0);
        meter.Gauge(
            "broker.balancer.moves.planned", null, "Moves that have not started.",
            () => balancer.Current?.Planned ?? 0);
        meter.Gauge(
            "broker.balancer.planned", "By", "Bytes that the planned moves will copy.",
            () => balancer.Current?.PlannedBytes ?? 0);
        meter.Counters("broker.balancer.moves", null, "Moves that the balancer has started.", () => meter.By(
            "reason", Enum.GetValues<MoveReason>().Select(each => (MoveTracker.NameOf(each), balancer.Started(each)))));
        meter.Counters(
            "broker.balancer.moved", "By", "Bytes that the started moves copy.",
            () => [meter.Measure(balancer.StartedBytes)]);
        meter.Counter("broker.balancer.voters.replaced", "Metadata voters replaced.", () => balancer.VoterChanges);
        meter.Gauge(
            "broker.maintenance", null, "1 if this broker is in maintenance mode.",
            () => cluster.Image.IsInMaintenance(cluster.Self) ? 1 : 0);

        health.Add(
            "balancer_stuck", Severity.Note,
            () => balancer.Current is { State: BalancerActivity.Stuck } stuck
                ? $"the balancer is stuck. {stuck.Message}"
                : null,
            (image, _) => balancer.Current?.Blocker is { } broker ? Affected.Brokers(broker) : Moving(image));
        health.Add(
            LeaderRackCondition.Kind, Severity.Note,
            () => balancer.Current is null ? null : LeaderRackCondition.Describe(cluster.Image),
            (image, _) => LeaderRackCondition.FindTopics(image));
        health.Add("reassignment_blocked", Severity.Warning, blocked.Describe, (image, _) =>
            [.. Affected.Brokers(blocked.Brokers), .. Affected.Partitions(image, blocked.Partitions)]);

        // The metadata leader reports it, because a broker in maintenance may be down.
        health.Add(
            "maintenance", Severity.Note, () => balancer.Current is null ? null : Maintenance(cluster.Image),
            (image, _) => Affected.Brokers(image.Brokers.Keys.Where(image.IsInMaintenance)));
    }

    private static IEnumerable<Affected> Moving(ClusterImage image) =>
        from topic in image.Topics.Values
        from partition in topic.Partitions.Index()
        where partition.Item.Reassignment is not null
        select Affected.Of(image, topic, partition.Index, "being moved");

    private static string? Maintenance(ClusterImage image) =>
        image.Brokers.Keys.Where(image.IsInMaintenance).ToList() is [var first, ..] brokers
            ? $"maintenance mode is on for broker(s) {string.Join(", ", brokers)}, which will not be replaced after a "
                + $"failure. End it with `broker cluster maintenance {first} --off`"
            : null;
}
