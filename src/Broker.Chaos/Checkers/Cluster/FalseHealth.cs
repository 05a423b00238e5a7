using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>The health check never reports "healthy" in a sustained outage, with or without a majority.</summary>
internal sealed class FalseHealth : IChecker
{
    /// <summary>The time that the cluster has to detect a fault.</summary>
    private static readonly TimeSpan Detection = TimeSpan.FromSeconds(20);

    public string Name => "false-health";

    public IEnumerable<Anomaly> Check(History history)
    {
        (Operation Request, Operation Response)[] healthy =
        [
            .. from response in history.With(name => name == Functions.Health)
               where response is { Type: OperationType.Ok, Value: Told { Text: Functions.Healthy } }
               select (history.Pairs.PartnerOf(response)!, response),
        ];

        // Only an attempt that started after the response, and failed, proves that the outage was not over.
        return from outage in ProbeOutage.Of(history)
               where outage.Failure is not null
               let lastFailed = history.Pairs.PartnerOf(outage.Failure!)!
               from check in healthy.Where(each =>
                   each.Request.At - outage.First.At > Detection && each.Response.Index < lastFailed.Index).Take(1)
               select new Anomaly(
                   Name,
                   $"the cluster reported itself healthy at second {check.Response.At.TotalSeconds:0.0}, when "
                   + $"{outage.Kind} had been failing for {(check.Request.At - outage.First.At).TotalSeconds:0.0} s",
                   [outage.First, check.Response, outage.Failure!]);
    }
}
