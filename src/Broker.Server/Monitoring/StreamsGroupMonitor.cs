using Broker.Server.Groups;
using Broker.Server.Groups.Consumer;
using Broker.Server.Health;

namespace Broker.Server.Monitoring;

/// <summary>Reports the streams groups that this broker coordinates, and warns of those that cannot run.</summary>
internal sealed class StreamsGroupMonitor(GroupCoordinators groups, TimeProvider time)
{
    /// <summary>A new application is not ready until its internal topics have been created.</summary>
    private const long GraceMs = 30_000;

    public void Register(BrokerMeter meter, HealthConditions health)
    {
        meter.Gauges(
            "broker.streams.groups", null, "Streams groups with members that this broker coordinates, by state.",
            () => meter.By("state", CountByState()));
        health.Add("streams_group_not_ready", Severity.Warning, Check);
    }

    public string? Check()
    {
        long before = time.GetUtcNow().ToUnixTimeMilliseconds() - GraceMs;
        int stuck = All().Count(group => group.Since <= before && group.State == ConsumerGroupState.NotReady);
        return stuck == 0 ? null
            : "Streams groups that get no tasks because a topic is missing or has the wrong number of partitions: "
                + $"{stuck}. `broker group list` shows them as NotReady, and `broker group describe` gives the reason.";
    }

    private IEnumerable<ConsumerGroup> All() => groups.All().SelectMany(coordinator => coordinator.StreamsGroups());

    private IEnumerable<(string, long)> CountByState()
    {
        var byState = All().ToLookup(group => group.State);
        return Enum.GetValues<ConsumerGroupState>().Where(state => state != ConsumerGroupState.Empty)
            .Select(state => (state.ToString(), byState[state].LongCount()));
    }
}
