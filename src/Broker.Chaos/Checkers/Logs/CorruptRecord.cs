using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>A client received a record that it could not parse. A successful retry does not excuse that.</summary>
internal sealed class CorruptRecord : IChecker
{
    public string Name => "corrupt-record";

    public IEnumerable<Anomaly> Check(History history) =>
        from operation in history.CompletionsOf(kind => kind.HasAll(Contents.CorruptRecord))
        select new Anomaly(Name, operation.Error!, [operation]);
}
