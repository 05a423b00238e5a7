using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A run without a successful write passes every safety check and proves nothing.</summary>
internal sealed class NoProgress : IChecker
{
    public string Name => "no-progress";

    public IEnumerable<Anomaly> Check(History history)
    {
        // Assignments and empty polls can succeed without a cluster.
        Operation[] writes = [.. history.Operations.Where(operation => Outages.KeysWrittenBy(operation).Any())];
        IEnumerable<Operation> relevant = writes.Length > 0 ? writes : history.Completions;
        if (!relevant.Any(operation => operation.Type == OperationType.Ok))
        {
            yield return new Anomaly(
                Name, writes.Length > 0 ? "no write succeeded" : "no operation succeeded", [.. relevant.TakeLast(3)]);
        }
    }
}
