using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers;

/// <summary>
/// Looks for one kind of anomaly. A function of the history alone, so that any run can be judged again.
/// </summary>
internal interface IChecker
{
    /// <summary>Jepsen's name of the anomaly where it has one: lost-write, nonmonotonic-poll, …</summary>
    string Name { get; }

    IEnumerable<Anomaly> Check(History history);
}
