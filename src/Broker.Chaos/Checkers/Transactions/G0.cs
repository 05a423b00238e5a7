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

    public IEnumerable<Anomaly> Check(History history)
    {
        OperationGraph graph = new();
        foreach (KeyLog log in history.Logs.Values)
        {
            // Who sent one value only is in no cycle that would not be there without him.
            var writers = log.Places.Select(place => place.Entry.Writer)
                .Where(writer => writer?.Value is Steps { All.Length: > 1 })
                .ToList();
            foreach ((Operation? before, Operation? after) in writers.Zip(writers.Skip(1)))
            {
                graph.Add(before!, after!, log.Key);
            }
        }

        return graph.Cycles().Select(cycle => new Anomaly(
            Name,
            string.Join(", ", cycle.Select((each, at) =>
                $"operation {each.Operation.Index} wrote to key {each.Key} before " +
                $"{cycle[(at + 1) % cycle.Count].Operation.Index}")),
            [.. cycle.Select(each => each.Operation)]));
    }
}
