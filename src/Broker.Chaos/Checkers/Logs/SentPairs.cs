using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>What one operation sent to one key, each value with the next one.</summary>
internal static class SentPairs
{
    public static IEnumerable<(Operation By, int Key, Place First, Place Second)> Of(History history) =>
        from operation in history.Completions
        where operation.Type != OperationType.Fail && operation.Value is Steps { All.Length: > 1 }
        from sends in operation.Sends().GroupBy(send => send.Key)
        let places = sends.SelectMany(send => history.Logs[sends.Key].Find(send.Value)!.Places.Take(1)).ToList()
        from pair in places.Zip(places.Skip(1))
        select (operation, sends.Key, pair.First, pair.Second);
}
