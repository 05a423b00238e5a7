using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>A transaction polled what it had sent itself: readers of committed records must not see it yet.</summary>
internal sealed class PrecommittedRead : IChecker
{
    public string Name => "precommitted-read";

    public IEnumerable<Anomaly> Check(History history) =>
        from operation in history.CompletionsOf(G1c.SendsAndPolls)
        let polls = operation.Polls()
        from send in operation.Sends()
        where polls.Exists(poll => poll.ByKey.TryGetValue(send.Key, out var values) &&
                                   values.Any(placed => placed.Value == send.Value))
        select new Anomaly(
            Name,
            $"key {send.Key}: process {operation.Process} polled {send.Value} in the transaction that sent it",
            [operation]);
}
