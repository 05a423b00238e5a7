using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>While a majority of the brokers is healthy, every kind of operation resumes within the limit.</summary>
internal sealed class StalledOperation(TimeSpan? limit) : IChecker
{
    public string Name => "stalled-operation";

    public IEnumerable<Anomaly> Check(History history)
    {
        (TimeSpan From, TimeSpan To)[] healthy = [.. HealthyMajorities(history)];
        return from outage in ProbeOutage.Of(history)
               where outage.Last.At - outage.First.At > limit
               from period in healthy
               let start = outage.First.At > period.From ? outage.First.At : period.From
               let length = (outage.Last.At < period.To ? outage.Last.At : period.To) - start
               where length > limit
               select new Anomaly(
                   Name,
                   $"{outage.Kind} did not succeed for {length.TotalSeconds:0.0} s from second "
                   + $"{start.TotalSeconds:0.0} although a majority was healthy; the limit is {limit?.TotalSeconds} s",
                   [outage.First, outage.Failure ?? outage.Last]);
    }

    private static IEnumerable<(TimeSpan From, TimeSpan To)> HealthyMajorities(History history)
    {
        TimeSpan? since = TimeSpan.Zero;
        foreach (Operation change in history.With(name => name is Functions.MajorityLost or Functions.MajorityRestored))
        {
            if (since is { } start)
                yield return (start, change.At);
            since = change.Function == Functions.MajorityRestored ? change.At : null;
        }

        if (since is { } last)
            yield return (last, TimeSpan.MaxValue);
    }
}
