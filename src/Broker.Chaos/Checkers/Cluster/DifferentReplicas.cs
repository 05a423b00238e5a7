using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>After all was healed the replicas were compared entry by entry, and differ.</summary>
internal sealed class DifferentReplicas : IChecker
{
    public string Name => "different-replicas";

    public IEnumerable<Anomaly> Check(History history) =>
        from operation in history.With(name => name == Functions.Verify)
        where operation is { Process: Operation.Nemesis, Error: not null }
        select new Anomaly(Name, operation.Error!, [operation]);
}
