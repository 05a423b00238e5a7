using Broker.Protocol;
using Broker.Server.Groups;
using Broker.Server.Groups.Consumer;
using Broker.Server.Health;

namespace Broker.Server.Monitoring;

/// <summary>Reports the streams groups that this broker coordinates, and warns of those that cannot run.</summary>
internal sealed class StreamsGroupMonitor(GroupCoordinators groups)
{
    public void Register(BrokerMeter meter, HealthConditions health)
    {
        meter.Gauges(
            "broker.streams.groups", null, "Streams groups with members that this broker coordinates, by state.",
            () => meter.By("state", CountByState()));
        health.Add("streams_group_not_ready", Severity.Warning, Check, (_, _) =>
            groups.Blocked.Lasting().Where(IsCoordinatedHere).Select(group => new Affected(Affected.Group, group)));
    }

    public string? Check()
    {
        int blocked = groups.Blocked.Lasting().Count(IsCoordinatedHere);
        return blocked == 0 ? null
            : "Streams groups that cannot run because of a missing topic, a wrong partition count or an unfinished "
                + $"shutdown: {blocked}. `broker group describe` gives the reason.";
    }

    private bool IsCoordinatedHere(string group) => groups.Find(group, out GroupCoordinator? found) == ErrorCode.None
        && found!.Look(views => views.DescribeConsumer(group)).Found is { Topology: not null };

    private IEnumerable<(string, long)> CountByState()
    {
        var byState = groups.All().SelectMany(each => each.StreamsGroups()).ToLookup(group => group.State);
        return Enum.GetValues<ConsumerGroupState>().Where(state => state != ConsumerGroupState.Empty)
            .Select(state => (state.ToString(), byState[state].LongCount()));
    }
}
