using Broker.Protocol.Admin.Lag;

namespace Broker.Server.Monitoring.Lag;

/// <summary>Exports the latest measurement. Beyond the limit of series, a metric keeps its worst values.</summary>
internal sealed class LagMetrics(LagMonitor monitor, BrokerMeter meter, int maxSeries)
{
    public void Register()
    {
        meter.Gauges(
            "broker.group.lag", null, "Offsets from a group's commits to the high watermarks, summed by topic.",
            () => BrokerMeter.Largest(
                    monitor.Latest.Where(each => !each.IsShare).Select(each => ((each.Group, each.Topic), each.Lag)),
                    maxSeries,
                    (Group: BrokerMeter.Other, Topic: BrokerMeter.Other))
                .Select(lag => meter.Measure(lag.Value, new("group", lag.Key.Group), new("topic", lag.Key.Topic))));
        Add(
            "broker.group.oldest.age", "s", "Age of a consumer group's oldest unprocessed record.",
            each => each.IsShare ? null : each.Status.AgeMs / 1000);
        Add(
            "broker.group.stalled", "s", "Time for which records have waited without a running group's progress.",
            each => each.IsShare ? null : each.StalledMs / 1000);
        Add(
            "broker.group.lag.trend", null, "1 if a group or queue is falling behind, -1 if it is catching up, else 0.",
            each => each.Status.Trend switch
            {
                LagStatus.FallingBehind or LagStatus.Stalled => 1,
                LagStatus.CatchingUp => -1,
                _ => 0,
            });
        Add(
            "broker.group.retention.left", "s", "Time until retention may delete an unprocessed record.",
            each => each.Status.RetentionLeftMs / 1000, lowestFirst: true);
    }

    private void Add(
        string name, string? unit, string description, Func<MeasuredLag, long?> figure, bool lowestFirst = false) =>
        meter.Gauges(name, unit, description, () => monitor.Latest
            .Select(lag => (lag.Group, lag.Topic, Value: figure(lag))).Where(each => each.Value is not null)
            .OrderBy(each => lowestFirst ? each.Value : -each.Value).Take(maxSeries)
            .Select(each => meter.Measure(each.Value!.Value, new("group", each.Group), new("topic", each.Topic))));
}
