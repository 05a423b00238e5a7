using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>A process sent one value after the other, and they stand the other way round.</summary>
internal sealed class NonmonotonicSend : IChecker
{
    public string Name => "nonmonotonic-send";

    public IEnumerable<Anomaly> Check(History history)
    {
        Dictionary<(int Process, int Key), Place> sent = [];
        foreach (Operation operation in history.Completions.Where(each => each.Type != OperationType.Fail))
        {
            foreach (var sends in operation.Sends().GroupBy(send => send.Key))
            {
                KeyLog log = history.Logs[sends.Key];
                var places = sends.SelectMany(send => log.Find(send.Value)!.Places.Take(1)).ToList();
                if (places.Count == 0)
                {
                    continue;
                }

                if (sent.TryGetValue((operation.Process, log.Key), out Place before)
                    && places[0].Offset <= before.Offset)
                {
                    yield return new Anomaly(
                        Name,
                        $"key {log.Key}: process {operation.Process} sent {before.Entry.Value}, then "
                        + $"{places[0].Entry.Value}; they are at offsets {before.Offset} and {places[0].Offset}",
                        [
                            before.Entry.Writer!.Around(log.Key, before.Offset),
                            operation.Around(log.Key, places[0].Offset),
                        ]);
                }

                sent[(operation.Process, log.Key)] = places[^1];
            }
        }
    }
}
