using System.Collections.Concurrent;
using Broker.Client.Groups;
using Broker.Client.Queues;
using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Client.Kafka;

/// <summary>Counts share groups one at a time, because Apache Kafka cannot list queues.</summary>
internal static class ShareGroupCounts
{
    public static async Task<QueuePage> ListAsync(
        QueueClient queues, ListQueuesRequest request, CancellationToken token)
    {
        GroupSurvey survey = await queues.ListAsync(token).ConfigureAwait(false);
        ConcurrentQueue<string> errors =
            new(survey.Silent.Select(each => $"groups of broker {each.Key} may be missing: {each.Value}"));
        ConcurrentBag<QueueSummary> found = [];
        IEnumerable<string> ids = survey.Groups.Select(group => group.Id)
            .Where(id => (request.Id ?? id) == id && string.CompareOrdinal(id, request.After) > 0);
        await Parallel.ForEachAsync(ids, token, async (id, cancel) =>
        {
            try
            {
                QueueDescription queue = await queues.DescribeAsync(id, cancel).ConfigureAwait(false);
                found.Add(SummaryOf(queue, await queues.ListConsumersAsync(id, cancel).ConfigureAwait(false)));
            }
            catch (RequestException e)
            {
                if (e.Code != ErrorCode.GroupIdNotFound)
                    errors.Enqueue(e.Message);
            }
        }).ConfigureAwait(false);
        return new([.. found.OrderBy(each => each.Queue.Id, StringComparer.Ordinal)], [.. errors], Next: null);
    }

    private static QueueSummary SummaryOf(QueueDescription queue, IReadOnlyList<QueueReceiver> others)
    {
        IReadOnlyList<QueueProgress> all = queue.Partitions;
        return new(new(queue.Id), queue.State, [.. all.Select(each => each.Partition.Topic).Distinct()])
        {
            Members = queue.Members.Count,
            Consumers = queue.Members.Count + others.Sum(each => Math.Max(1, each.Receivers)),
            Backlog = Sum(each => each.Backlog),
            InFlight = Sum(each => each.InFlight),
            Delayed = Sum(each => each.Delayed),
            PendingDeadLetters = Sum(each => each.InFlight is null ? null : each.PendingDeadLetters),
            OldestAgeMs = (long?)all.Where(each => each.Backlog != 0).Max(each => each.OldestAge)?.TotalMilliseconds,
        };

        long? Sum(Func<QueueProgress, long?> count) =>
            all.All(each => count(each) is null) || all.Any(each => count(each) is null && each.Error is not null)
                ? null
                : all.Sum(count);
    }
}
