using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>
/// A value was acknowledged before another one was sent, by whomever, and stands behind it: the log did not grow at
/// its end.
/// </summary>
internal sealed class G0Realtime : IChecker
{
    public string Name => "G0-realtime";

    public IEnumerable<Anomaly> Check(History history)
    {
        Dictionary<int, Place> acknowledged = [];
        foreach (Operation operation in history.Operations.OfKind(kind => kind.HasAll(Contents.Sends)))
        {
            foreach (Send send in operation.Sends())
            {
                Entry entry = history.Logs[send.Key].Find(send.Value)!;
                bool isBehind = acknowledged.TryGetValue(send.Key, out Place last) && last.Offset >= entry.Offset;
                if (entry.FirstPlace is not { } place)
                {
                    continue;
                }

                if (operation.Type == OperationType.Invoke && isBehind)
                {
                    yield return new Anomaly(
                        Name,
                        $"key {send.Key}: {last.Entry.Value} was acknowledged at offset {last.Offset} before "
                        + $"{entry.Value} was sent, which is at offset {entry.Offset}",
                        [last.Entry.Writer!.Around(send.Key, last.Offset), operation, place.Teller]);
                }
                else if (operation.Type == OperationType.Ok && !isBehind)
                {
                    acknowledged[send.Key] = place;
                }
            }
        }
    }
}
