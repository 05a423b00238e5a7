using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>
/// A job of an ordered group arrives only after the one that was written before it has finished. A confirmed
/// acknowledgement proves that a job was unfinished until the worker sent it.
/// </summary>
internal sealed class UnorderedJob : IChecker
{
    public string Name => "unordered-job";

    public IEnumerable<Anomaly> Check(History history)
    {
        if (!history.With(name => name == Jobs.Order).Any())
            yield break;

        JobIndex jobs = JobIndex.Of(history);
        Dictionary<(int Key, long? Group), (Operation Sent, long Value, Delivery Last)> previous = [];
        var grouped =
            from sent in history.CompletionsOf(kind => kind.Type == OperationType.Ok && kind.HasAll(Contents.Sends))
            from send in sent.Sends()
            where Jobs.GroupOf(send.Value) is not null
            select (sent, send);
        foreach ((Operation sent, Send send) in grouped)
        {
            (int, long?) group = (send.Key, Jobs.GroupOf(send.Value));
            List<Delivery> deliveries = Delivery.Of(jobs.OperationsOn(new Register(send.Key, send.Value)), history);
            if (deliveries is [var first, ..] && previous.TryGetValue(group, out var earlier)
                && earlier.Sent.Index < history.Pairs.PartnerOf(sent)!.Index
                && first.Received.Index < earlier.Last.AckSent!.Index)
            {
                yield return new Anomaly(
                    Name,
                    $"key {send.Key}: job {send.Value} arrived before job {earlier.Value} of its group had finished",
                    [earlier.Sent, sent, first.Received, earlier.Last.AckResult!]);
            }

            if (deliveries.FindLast(each => each.IsConfirmed) is { } last)
                previous[group] = (sent, send.Value, last);
        }
    }
}
