using System.Diagnostics.Metrics;
using Broker.Server.Queues;
using Broker.Server.Queues.State;

namespace Broker.Server.Monitoring;

/// <summary>Share group metrics by group and topic, over the partitions that this broker leads.</summary>
internal sealed class QueueMetrics(ShareReplicas replicas, QueueTraffic traffic, BrokerMeter meter, int maxSeries)
{
    public void Register()
    {
        Sum("broker.queue.backlog", "Unfinished records.", state => state.Backlog);
        Sum("broker.queue.in.flight", "Records locked by consumers.", state => state.InFlight);
        Sum("broker.queue.delayed", "Records known to wait for a delay or a retry backoff.", state => state.Delayed);
        Sum("broker.queue.dead.letters.pending", "Dead letters not written yet.", state => state.PendingDeadLetters);
        meter.Gauges("broker.queue.oldest.age", "s", "Age of the first unfinished record.", OldestAges);
        meter.Gauges("broker.queue.saturated", null, "Partitions whose new records wait for memory.", Saturated);
        Count("broker.queue.delivered", "Records locked for a consumer, with redeliveries.", DeliveryEvent.Delivered);
        Count("broker.queue.accepted", "Records accepted.", DeliveryEvent.Accepted);
        Count("broker.queue.redeliveries", "Deliveries after a record's first.", DeliveryEvent.Redelivered);
        Count("broker.queue.rejected", "Records rejected.", DeliveryEvent.Rejected);
        Count("broker.queue.exhausted", "Records that reached the delivery limit.", DeliveryEvent.Exhausted);
        Count("broker.queue.expired", "Records that expired.", DeliveryEvent.Expired);
        Count("broker.queue.purged", "Records that a purge removed.", DeliveryEvent.Purged);
        Count("broker.queue.deduplicated", "Records dropped for a repeated message id.", DeliveryEvent.Deduplicated);
        Count("broker.queue.dropped", "Records that newer ones displaced at the length limit.", DeliveryEvent.Dropped);
        Count("broker.queue.dead.letters", "Records written to a dead-letter topic.", DeliveryEvent.DeadLettered);
        Count("broker.queue.removed", "Unfinished records deleted from the log.", DeliveryEvent.Removed);
        Count("broker.queue.discarded", "Failed records that no dead letter contains.", DeliveryEvent.Discarded);
        meter.Gauges("broker.queue.used.percent", null, "Use of the backlog limit in the fullest partition.", Usage);
    }

    private IEnumerable<Measurement<long>> Usage() => (
        from replica in replicas.Limited()
        let percent = replica.Partition.UsedPercent
        orderby percent descending
        select (replica.Topic, percent)).DistinctBy(each => each.Topic).Take(maxSeries)
        .Select(each => meter.Measure(each.percent, new KeyValuePair<string, object?>("topic", each.Topic)));

    private void Sum(string name, string description, Func<ShareStateResult, long> figure) => meter.Gauges(
        name, null, description,
        () => BrokerMeter.Largest(Read(figure), maxSeries, (BrokerMeter.Other, BrokerMeter.Other))
            .Select(each => Measure(each.Key, each.Value)));

    private void Count(string name, string description, DeliveryEvent kind) => meter.Counters(
        name, null, description, () => traffic.Series(kind).Select(each => Measure(each.Key, each.Value)));

    private IEnumerable<Measurement<long>> Saturated() => BrokerMeter.Largest(
        replicas.Led().Select(share => ((share.Group, share.Topic), share.IsSaturated ? 1L : 0L)),
        maxSeries,
        (BrokerMeter.Other, BrokerMeter.Other)).Select(each => Measure(each.Key, each.Value));

    // The lag monitor reads the timestamps.
    private IEnumerable<Measurement<long>> OldestAges() =>
        Read(state => state.OldestAgeMs / 1000).OrderByDescending(each => each.Value)
            .DistinctBy(each => each.Key).Take(maxSeries).Select(each => Measure(each.Key, each.Value));

    private IEnumerable<((string, string) Key, long Value)> Read(Func<ShareStateResult, long> figure) =>
        from share in replicas.Led()
        let state = share.Describe()
        where state.StartOffset >= 0
        select ((share.Group, share.Topic), figure(state));

    private Measurement<long> Measure((string Group, string Topic) key, long value) =>
        meter.Measure(value, new("group", key.Group), new("topic", key.Topic));
}
