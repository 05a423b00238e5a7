using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A period in which a probe tried one kind of operation continuously and without success.</summary>
/// <param name="First">The first attempt's invocation.</param>
/// <param name="Last">The success that ended the period, or else the probe's last operation.</param>
/// <param name="Failure">The last failed attempt, if any.</param>
internal sealed record ProbeOutage(Operation First, Operation Last, Operation? Failure)
{
    public string Kind => First.Function[Functions.Probe.Length..];

    /// <summary>All of them, however short.</summary>
    public static IEnumerable<ProbeOutage> Of(History history)
    {
        Dictionary<string, ProbeOutage> open = [];
        foreach (Operation attempt in history.With(name => name.StartsWith(Functions.Probe, StringComparison.Ordinal)))
        {
            open.Remove(attempt.Function, out ProbeOutage? before);
            Operation? failure = attempt.Type is OperationType.Fail or OperationType.Info ? attempt : before?.Failure;
            ProbeOutage outage = new(before?.First ?? attempt, attempt, failure);
            if (attempt.Type == OperationType.Ok)
                yield return outage;
            else
                open[attempt.Function] = outage;
        }

        foreach (ProbeOutage outage in open.Values)
            yield return outage;
    }
}
