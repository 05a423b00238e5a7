using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A run without a successful write passes every safety check and proves nothing.</summary>
internal sealed class NoProgress : IChecker
{
    public string Name => "no-progress";

    public IEnumerable<Anomaly> Check(History history)
    {
        // Assignments and empty polls can succeed without a cluster.
        IEnumerable<Operation> writes = history.Operations.OfKind(Outages.IsWrite);
        bool hasWrites = writes.Any();
        IEnumerable<Operation> relevant = hasWrites ? writes : history.Completions;
        if (!relevant.Any(operation => operation.Type == OperationType.Ok))
        {
            yield return new Anomaly(
                Name, hasWrites ? "no write succeeded" : "no operation succeeded", [.. relevant.TakeLast(3)]);
        }
    }
}
