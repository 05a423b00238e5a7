using System.Collections.Immutable;
using Broker.Chaos.Checkers.Groups;
using Broker.Chaos.Histories;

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
        Dictionary<(int Key, long Offset), Operation> consumed = [];
        foreach (Operation operation in history.Completions)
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
                foreach (Anomaly anomaly in Consume(operation, consumed))
                {
                    yield return anomaly;
                }
            }
        }
    }

    private IEnumerable<Anomaly> Consume(Operation operation, Dictionary<(int Key, long Offset), Operation> consumed)
    {
        foreach ((int key, ImmutableArray<PlacedValue> values) in operation.Polls().SelectMany(poll => poll.ByKey))
        {
            foreach (PlacedValue placed in values)
            {
                if (!consumed.TryAdd((key, placed.Offset), operation))
                {
                    yield return new Anomaly(
                        Name,
                        $"key {key}: value {placed.Value} at offset {placed.Offset} was consumed by two transactions",
                        [consumed[(key, placed.Offset)], operation]);
                }
            }
        }
    }
}
