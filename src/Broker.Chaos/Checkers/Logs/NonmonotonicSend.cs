using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>A process sent one value after the other, and they stand the other way round.</summary>
internal sealed class NonmonotonicSend : IChecker
{
    public string Name => "nonmonotonic-send";

    public IEnumerable<Anomaly> Check(History history)
    {
        // The id of the entry that each process last sent to each key.
        Dictionary<(int Process, int Key), int> sent = [];
        foreach (Operation operation in history.CompletionsOf(
            kind => kind.HasAll(Contents.Sends) && kind.Type != OperationType.Fail))
        {
            foreach ((KeyLog log, List<Place> places) in SentPairs.PlacesByKey(operation, history))
            {
                if (sent.TryGetValue((operation.Process, log.Key), out int id)
                    && log.EntryAt(id) is var before && places[0].Offset <= before.Offset)
                {
                    yield return new Anomaly(
                        Name,
                        $"key {log.Key}: process {operation.Process} sent {before.Value}, then "
                        + $"{places[0].Entry.Value}; they are at offsets {before.Offset} and {places[0].Offset}",
                        [before.Writer!.Around(log.Key, before.Offset), operation.Around(log.Key, places[0].Offset)]);
                }

                sent[(operation.Process, log.Key)] = places[^1].Entry.Id;
            }
        }
    }
}
