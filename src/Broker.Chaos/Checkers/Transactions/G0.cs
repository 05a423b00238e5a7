using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// Write cycle: each of some operations wrote before the next one, in some key, and the last before the first. Kafka's
/// transactions write as they go, side by side, so this is told, but no failure.
/// </summary>
internal sealed class G0 : IChecker
{
    public string Name => "G0";

    public IEnumerable<Anomaly> Check(History history) =>
        OperationGraph.Cycles(history, history.Logs.Values.SelectMany(EdgesOf)).Select(cycle => new Anomaly(
            Name,
            string.Join(", ", cycle.Select((each, at) =>
                $"operation {each.Operation.Index} wrote to key {each.Key} before " +
                $"{cycle[(at + 1) % cycle.Count].Operation.Index}")),
            [.. cycle.Select(each => each.Operation)]));

    private static IEnumerable<Edge> EdgesOf(KeyLog log)
    {
        // Who sent one value only is in no cycle that would not be there without him.
        int before = -1;
        foreach (Place place in log.Places.Where(each => each.Entry.WriterKind?.HasAll(Contents.SeveralSteps) == true))
        {
            if (before >= 0)
            {
                yield return new Edge(before, place.Entry.WriterIndex, log.Key);
            }

            before = place.Entry.WriterIndex;
        }
    }
}
