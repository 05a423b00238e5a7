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
                found.Add(SummaryOf(await queues.DescribeAsync(id, cancel).ConfigureAwait(false)));
            }
            catch (RequestException e)
            {
                if (e.Code != ErrorCode.GroupIdNotFound)
                    errors.Enqueue(e.Message);
            }
        }).ConfigureAwait(false);
        return new([.. found.OrderBy(each => each.Queue.Id, StringComparer.Ordinal)], [.. errors], Next: null);
    }

    private static QueueSummary SummaryOf(QueueDescription queue)
    {
        IReadOnlyList<QueueProgress> all = queue.Partitions;
        return new(new(queue.Id), queue.State, [.. all.Select(each => each.Partition.Topic).Distinct()])
        {
            Members = queue.Members.Count,
            Consumers = queue.Members.Count,
            Backlog = QueueProgress.Sum(all, each => each.Backlog),
            InFlight = QueueProgress.Sum(all, each => each.InFlight),
            Delayed = QueueProgress.Sum(all, each => each.Delayed),
            PendingDeadLetters = QueueProgress.Sum(all, each => each.InFlight is null ? null : each.PendingDeadLetters),
            OldestAgeMs = (long?)all.Where(each => each.Backlog != 0).Max(each => each.OldestAge)?.TotalMilliseconds,
        };
    }
}
