using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>Nothing that was sent to a key was acknowledged for longer than promised.</summary>
internal sealed class Unavailable(TimeSpan? promised) : IChecker
{
    public string Name => "unavailable";

    public IEnumerable<Anomaly> Check(History history) =>
        from outage in (promised is null ? [] : Outages.AfterStartup(history))
            .Where(outage => outage.Length > promised)
            .Smallest(Judge.CountLimit, outage => -outage.Length)
        select new Anomaly(
            Name,
            $"key {outage.Key}: nothing was acknowledged for {outage.Length.TotalSeconds:0.0} s, starting at second "
            + $"{outage.From / 1e9:0.0}; the limit is {promised!.Value.TotalSeconds:0.0} s",
            outage.EndedBy is { } end ? [outage.FirstTried, end] : [outage.FirstTried]);
}
