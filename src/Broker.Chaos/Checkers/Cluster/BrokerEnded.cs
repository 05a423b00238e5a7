using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A broker ended though nobody told it to.</summary>
internal sealed class BrokerEnded : IChecker
{
    public string Name => "broker-ended";

    public IEnumerable<Anomaly> Check(History history) =>
        from operation in history.With(name => name == Functions.Ended)
        where operation is { Process: Operation.Nemesis, Error: not null }
        select new Anomaly(Name, operation.Error!, [operation]);
}
