using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A requested fault was never injected, so the run says nothing about it.</summary>
internal sealed class FaultNotFired : IChecker
{
    public string Name => Functions.FaultNotFired;

    public IEnumerable<Anomaly> Check(History history) =>
        from operation in history.With(name => name == Functions.FaultNotFired)
        where operation is { Process: Operation.Nemesis, Value: Told }
        select new Anomaly(Name, $"'{((Told)operation.Value).Text}' was requested and never fired", [operation]);
}
