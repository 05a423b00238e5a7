using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>What one operation sent to one key, each value with the next one.</summary>
internal static class SentPairs
{
    public static IEnumerable<(Operation By, int Key, Place First, Place Second)> Of(History history)
    {
        foreach (Operation operation in history.CompletionsOf(
            kind => kind.HasAll(Contents.Sends | Contents.SeveralSteps) && kind.Type != OperationType.Fail))
        {
            foreach ((KeyLog log, List<Place> places) in PlacesByKey(operation, history))
            {
                for (int at = 1; at < places.Count; at++)
                    yield return (operation, log.Key, places[at - 1], places[at]);
            }
        }
    }

    /// <summary>Where the values that an operation sent are, as far as that is known. No list is empty.</summary>
    public static List<(KeyLog Log, List<Place> Places)> PlacesByKey(Operation operation, History history)
    {
        List<(KeyLog Log, List<Place> Places)> keys = [];
        foreach (Send send in operation.Sends())
        {
            int at = 0;
            while (at < keys.Count && keys[at].Log.Key != send.Key)
                at++;
            if (at == keys.Count)
                keys.Add((history.Logs[send.Key], []));
            if (keys[at].Log.Find(send.Value)!.FirstPlace is { } place)
                keys[at].Places.Add(place);
        }

        keys.RemoveAll(key => key.Places.Count == 0);
        return keys;
    }
}
