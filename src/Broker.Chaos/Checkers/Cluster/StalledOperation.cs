using System.Collections.Immutable;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>While a majority of the brokers is healthy, every kind of operation resumes within the limit.</summary>
internal sealed class StalledOperation(TimeSpan? limit) : IChecker
{
    /// <summary>At a low rate, two failed writes that are further apart do not prove an outage between them.</summary>
    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(10);

    public string Name => "stalled-operation";

    public IEnumerable<Anomaly> Check(History history) => CheckClients(history).Concat(
        from operation in limit is null ? [] : history.With(name => name == Functions.Stalled)
        select new Anomaly(Name, (operation.Value as Told)?.Text ?? Name, [operation]));

    private IEnumerable<Anomaly> CheckClients(History history)
    {
        (TimeSpan From, TimeSpan To)[] healthy = [.. HealthyMajorities(history)];
        return from stall in limit is null ? [] : Stalls(history)
               from period in healthy
               let start = stall.From > period.From ? stall.From : period.From
               let length = (stall.To < period.To ? stall.To : period.To) - start
               where length > limit
               select new Anomaly(
                   Name,
                   $"{stall.Kind} did not succeed for {length.TotalSeconds:0.0} s from second "
                   + $"{start.TotalSeconds:0.0} although a majority was healthy; the limit is {limit?.TotalSeconds} s",
                   stall.Proof);
    }

    /// <summary>Of new clients, which are the probes, and of running ones, which are the workload's writers.</summary>
    private IEnumerable<(string Kind, TimeSpan From, TimeSpan To, ImmutableArray<Operation> Proof)> Stalls(
        History history)
    {
        foreach (ProbeOutage each in ProbeOutage.Of(history).Where(each => each.Last.At - each.First.At > limit))
            yield return (each.Kind, each.First.At, each.Last.At, [each.First, each.Failure ?? each.Last]);
        foreach (Outage each in Outages.Of(history, MaxIdle).Where(each => each.Length > limit))
        {
            TimeSpan from = TimeSpan.FromTicks(each.From / TimeSpan.NanosecondsPerTick);
            yield return (
                $"a write to key {each.Key}",
                from,
                from + each.Length,
                each.EndedBy is { } end ? [each.FirstTried, end] : [each.FirstTried]);
        }
    }

    /// <summary>The periods in which the limit applies.</summary>
    public static IEnumerable<(TimeSpan From, TimeSpan To)> HealthyMajorities(History history)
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
