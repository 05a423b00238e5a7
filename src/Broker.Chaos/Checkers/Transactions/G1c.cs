using System.Collections.Immutable;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// Cycle of information: each of some transactions polled what the one before it had sent, and the first what the
/// last had. None of them can have been committed before it was read.
/// </summary>
internal sealed class G1c : IChecker
{
    public string Name => "G1c";

    public IEnumerable<Anomaly> Check(History history)
    {
        OperationGraph graph = new();
        foreach (Operation reader in history.Completions.Where(IsBoth))
        {
            foreach ((int key, ImmutableArray<PlacedValue> values) in reader.Polls().SelectMany(poll => poll.ByKey))
            {
                foreach (PlacedValue placed in values)
                {
                    if (history.Logs[key].Find(placed.Value)?.Writer is { } writer && IsBoth(writer))
                    {
                        graph.Add(writer, reader, key);
                    }
                }
            }
        }

        return graph.Cycles().Select(cycle => new Anomaly(
            Name,
            string.Join(", ", cycle.Select((each, at) =>
                $"operation {cycle[(at + 1) % cycle.Count].Operation.Index} polled from key {each.Key} what " +
                $"{each.Operation.Index} sent")),
            [.. cycle.Select(each => each.Operation)]));
    }

    /// <summary>Only who reads and writes can be in a cycle.</summary>
    private static bool IsBoth(Operation operation) =>
        operation.Function == Functions.Txn && operation.Sends().Count > 0 && operation.Polls().Count > 0;
}
