using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>
/// Something was in the log, acknowledged or once polled, and no poll that was done has it, though one went further.
/// Somebody has to have read each key from its beginning, as the final reads do.
/// </summary>
internal sealed class LostWrite : IChecker
{
    public string Name => "lost-write";

    public IEnumerable<Anomaly> Check(History history) => history.Logs.Values.SelectMany(Check);

    private IEnumerable<Anomaly> Check(KeyLog log)
    {
        Place last = log.Places.LastOrDefault(place => place.Entry.HasReader);
        if (last.Entry is null)
        {
            return [];
        }

        return
            from place in log.Places
            where !place.Entry.HasReader && place.Offset <= last.Offset
            select new Anomaly(
                Name,
                $"key {log.Key}: value {place.Entry.Value} was written at offset {place.Offset} and never polled, "
                + $"although offset {last.Offset} was",
                [place.Teller.Around(log.Key, place.Offset), last.Entry.Reader!.Around(log.Key, last.Offset)]);
    }
}
