using System.Collections.Immutable;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// Cycle of information: each of some transactions polled what the one before it had sent, and the first what the
/// last had. None of them can have been committed before it was read.
/// </summary>
internal sealed class G1c : IChecker
{
    public string Name => "G1c";

    /// <summary>Only a transaction that reads and writes can be in a cycle.</summary>
    public static bool SendsAndPolls(OperationKind kind) =>
        kind.Function == Functions.Txn && kind.HasAll(Contents.Sends | Contents.Polls);

    public IEnumerable<Anomaly> Check(History history) =>
        OperationGraph.Cycles(history, EdgesOf(history)).Select(cycle => new Anomaly(
            Name,
            string.Join(", ", cycle.Select((each, at) =>
                $"operation {cycle[(at + 1) % cycle.Count].Operation.Index} polled from key {each.Key} what " +
                $"{each.Operation.Index} sent")),
            [.. cycle.Select(each => each.Operation)]));

    private static IEnumerable<Edge> EdgesOf(History history)
    {
        foreach (Operation reader in history.CompletionsOf(SendsAndPolls))
        {
            foreach ((int key, ImmutableArray<PlacedValue> values) in reader.Polls().SelectMany(poll => poll.ByKey))
            {
                KeyLog log = history.Logs[key];
                foreach (PlacedValue placed in values)
                {
                    if (log.Find(placed.Value) is { WriterKind: { } kind } entry && SendsAndPolls(kind))
                    {
                        yield return new Edge(entry.WriterIndex, (int)reader.Index, key);
                    }
                }
            }
        }
    }
}
