using Broker.Chaos.Histories;
using Broker.Chaos.Scenarios;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>
/// The writes to a partition never resumed. This needs no objective and no healthy majority, because the clients of a
/// run keep trying after its last fault. A shorter outage at the end of a history may be a failover in progress.
/// </summary>
/// <param name="recovery">The run's recovery limit, if it has one.</param>
internal sealed class WritesStopped(TimeSpan? recovery) : IChecker
{
    public string Name => "writes-stopped";

    /// <summary>How long writes must fail to count as stopped.</summary>
    public static TimeSpan LimitFor(TimeSpan? recovery) =>
        recovery > Objectives.PromisedRecovery ? recovery.Value : Objectives.PromisedRecovery;

    public IEnumerable<Anomaly> Check(History history)
    {
        HashSet<int> deleted = [.. history.With(name => name == Functions.Delete).SelectMany(Outages.KeysDeletedBy)];
        return from outage in Outages.Of(history)
               where outage.EndedBy is null && outage.Length >= LimitFor(recovery) && !deleted.Contains(outage.Key)
               let failure = LastFailure(history, outage.Key)
               select new Anomaly(
                   Name,
                   $"key {outage.Key}: no write succeeded from second {outage.From / 1e9:0.0} to the end of the run, "
                   + $"{outage.Length.TotalSeconds:0.0} s later"
                   + (failure is null ? "" : $". The last error was: {failure.Error}"),
                   failure is null ? [outage.FirstTried] : [outage.FirstTried, failure]);
    }

    private static Operation? LastFailure(History history, int key) => history
        .CompletionsOf(kind => Outages.IsWrite(kind) && kind.HasAll(Contents.Error))
        .LastOrDefault(write => Outages.KeysWrittenBy(write).Contains(key));
}
