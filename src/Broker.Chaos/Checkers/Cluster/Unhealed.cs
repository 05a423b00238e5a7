using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>Nothing was broken any more, and minutes later the cluster still lacked something.</summary>
internal sealed class Unhealed : IChecker
{
    public string Name => "unhealed";

    public IEnumerable<Anomaly> Check(History history) =>
        from operation in history.With(name => name == Functions.Unhealed)
        where operation is { Process: Operation.Nemesis, Error: not null }
        select new Anomaly(Name, operation.Error!, [operation]);
}
