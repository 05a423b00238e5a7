using System.Collections.Immutable;
using Broker.Chaos.Checkers.Groups;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// Two committed transactions of a group's members polled the same record. Each commits what it consumed together
/// with what it produced from it, so exactly one may.
/// </summary>
internal sealed class ConsumedTwice : IChecker
{
    public string Name => "consumed-twice";

    public IEnumerable<Anomaly> Check(History history)
    {
        HashSet<int> members = [];

        // For each key, the first transaction that consumed an offset, by the index of the first place there.
        Dictionary<int, PackedLongs> consumed = [];
        foreach (Operation operation in history.CompletionsOf(
            kind => kind.Function is Functions.Subscribe or Functions.Assign or Functions.Txn))
        {
            if (operation.Function == Functions.Subscribe)
            {
                members.Add(operation.Process);
            }
            else if (operation.Function == Functions.Assign)
            {
                members.Remove(operation.Process);
            }
            else if (operation.Function == Functions.Txn && members.Contains(operation.Process) &&
                     GroupTransactions.IsCommitted(operation, history))
            {
                foreach (Anomaly anomaly in Consume(operation, history, consumed))
                {
                    yield return anomaly;
                }
            }
        }
    }

    private IEnumerable<Anomaly> Consume(Operation operation, History history, Dictionary<int, PackedLongs> consumed)
    {
        foreach ((int key, ImmutableArray<PlacedValue> values) in operation.Polls().SelectMany(poll => poll.ByKey))
        {
            KeyLog log = history.Logs[key];
            PackedLongs consumers = consumed.GetValueOrDefault(key) ?? (consumed[key] = new PackedLongs());
            foreach (PlacedValue placed in values)
            {
                int place = log.IndexOf(placed.Offset);
                if (consumers[place] < 0)
                {
                    consumers[place] = operation.Index;
                }
                else
                {
                    yield return new Anomaly(
                        Name,
                        $"key {key}: value {placed.Value} at offset {placed.Offset} was consumed by two transactions",
                        [history.Operations[(int)consumers[place]], operation]);
                }
            }
        }
    }
}
