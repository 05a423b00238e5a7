using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server.Admin;
using Broker.Server.Controller;
using Broker.Server.Monitoring;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Reads the counts that a list's rows still lack. What the leaders report in bulk is read for all rows. The rest takes
/// calls for each group, so it is limited in number, and each step ends at the call's timeout. A count that cannot be
/// read stays null. Thread-safe for different rows.
/// </summary>
internal sealed class QueueRowCounter(
    IClusterView cluster, QueueDepths depths, OffsetRanges ranges, GroupAdmin groups, ShareSubscriptions subscriptions,
    ShareGroupRequests shares, ConsumerRegistry consumers, AdminService admin,
    Authorizer authorizer, TimeProvider time)
{
    private const int MaxDescribed = 1000;
    private const int ConcurrentCalls = 8;

    public QueueDepths Depths => depths;

    /// <summary>For the rows of one page. It keeps the values by which they were sorted.</summary>
    /// <param name="findsOldest">Also finds the age of each queue's backlog.</param>
    public Task ReadAllAsync(CallContext call, IReadOnlyList<QueueRow> rows, bool findsOldest = false)
    {
        return Waiting.AllAsync([ReadMessagesAndConsumersAsync(), ReadDeadLettersAsync(call, rows)]);

        async Task ReadMessagesAndConsumersAsync()
        {
            await SurveyAsync(call, rows, findsOldest);
            await ReadTopicsAsync(call, rows);

            // A queue's group may also read other topics.
            await DescribeAsync(call, rows.Where(row => row is { Queue.Owner: null, Topics: { } topics }
                && (row.Store is not null ? Array.Exists(topics, topic => topic != row.Id) : row.Depth is null)));
            await CountConsumersAsync(call, rows);
        }
    }

    /// <param name="rows">The most important ones first.</param>
    public async Task ReadMessagesAsync(CallContext call, IReadOnlyList<QueueRow> rows)
    {
        await SurveyAsync(call, rows, findsOldest: false);
        await DescribeAsync(call, rows.Where(each => each.Store is null));
    }

    /// <param name="rows">Among those without known consumers, the most important ones first.</param>
    public async Task ReadConsumersAsync(CallContext call, IReadOnlyList<QueueRow> rows)
    {
        await SurveyAsync(call, rows, findsOldest: false);
        await CountConsumersAsync(
            call, rows.OrderByDescending(each => (each.Depth?.Consumers, each.Depth?.Unacknowledged)));
    }

    /// <summary>An empty dead-letter topic needs no call for its group.</summary>
    public async Task ReadDeadLettersAsync(CallContext call, IEnumerable<QueueRow> rows)
    {
        ClusterImage image = cluster.Image;
        (QueueRow Row, PartitionId[] Partitions)[] letters =
        [
            .. from row in rows
               where row is { IsDescribable: true, DeadLetters: null }
               let name = row.Queue.WaitingLetters
               where name is not null && authorizer.CanSeeTopic(call, name)
               select (row, image.FindTopic(name) is { } topic ? QueueContents.IdsOf(topic) : []),
        ];
        Dictionary<PartitionId, long> sizes = await SizesAsync(letters.SelectMany(each => each.Partitions).Distinct());
        List<(QueueRow Row, long Size)> filled = [];
        foreach ((QueueRow row, PartitionId[] partitions) in letters.Where(e => e.Partitions.All(sizes.ContainsKey)))
        {
            if (partitions.Sum(id => sizes[id]) is > 0 and long size)
                filled.Add((row, size));
            else
                row.DeadLetters = 0;
        }

        await ForEachAsync(
            call, filled.OrderByDescending(each => each.Size).Select(each => each.Row),
            row => admin.RunAsync(call, QueueOperations.DescribeUsage, new(row.Id)),
            (row, usage) => row.DeadLetters = usage.DeadLetters);
    }

    /// <summary>Leaders report in bulk only the group that owns a queue's topic.</summary>
    private async Task SurveyAsync(CallContext call, IEnumerable<QueueRow> rows, bool findsOldest)
    {
        QueueRow[] queues =
        [
            .. rows.Where(each => each is { IsDescribable: true, Depth: null, Store: not null }
                && (each.Queue.Kind.IsInMemory || authorizer.CanSeeTopic(call, each.Id))),
        ];
        Dictionary<TopicId, QueueDepth> found = await depths.SurveyAsync(
            queues.Select(each => each.Store!.Value), findsOldest, call.Timeout / 2, call.Cancellation);
        foreach (QueueRow row in queues)
        {
            row.Depth = found.GetValueOrDefault(row.Store!.Value);
            if (row.Queue.Kind.IsInMemory)
                row.Consumers = row.Depth?.Consumers;
        }
    }

    /// <summary>The coordinator asks the leaders of all topics that the group reads.</summary>
    private Task DescribeAsync(CallContext call, IEnumerable<QueueRow> rows) => ForEachAsync(
        call, rows, row => shares.FetchBacklogAsync(call, row.Id),
        (row, partitions) => row.Depth =
            QueuePartition.Sum(partitions) is { } sum ? sum with { Consumers = row.Depth?.Consumers ?? 0 } : null);

    private Task ReadTopicsAsync(CallContext call, IEnumerable<QueueRow> rows) => ForEachAsync(
        call, rows.Where(each => each.Topics is null),
        row => subscriptions.FindAsync(call with { IsAuthorized = true }, row.Id),
        (row, found) =>
        {
            row.IsDeleted = found.Error?.Code == ErrorCode.GroupIdNotFound;
            row.Topics = found.Value?.Union(row.Store is null ? [] : [row.Id])
                .Where(name => cluster.Image.FindTopic(name) is not null && authorizer.CanSeeTopic(call, name))
                .Order(StringComparer.Ordinal).ToArray();
        });

    private async Task CountConsumersAsync(CallContext call, IEnumerable<QueueRow> rows)
    {
        QueueRow[] missing = [.. rows.Where(each => each is { Queue.Owner: null, Consumers: null })];
        Dictionary<string, int> members = await groups.CountMembersAsync(call, missing.Select(each => each.Group));
        QueueRow[] known = Array.FindAll(missing, each => members.ContainsKey(each.Id));
        await ForEachAsync(
            call, known, row => consumers.FindAsync(row.Id),
            (row, others) => row.Consumers = QueueReceiver.Count(members[row.Id], others));
        foreach (QueueRow row in known)
        {
            row.Members = members[row.Id];
            row.Consumers ??= Math.Max(members[row.Id], row.Depth?.Consumers ?? 0);
        }
    }

    /// <summary>The number of records in each partition whose leader responds.</summary>
    private async Task<Dictionary<PartitionId, long>> SizesAsync(IEnumerable<PartitionId> partitions) =>
        (await ranges.ReadLeadersAsync(cluster, partitions))
            .ToDictionary(each => each.Key, each => each.Value.LagOf(0, cluster.Image.GapsOf(each.Key)));

    /// <summary>A failed or late read leaves its row as it is. Describing the queue shows the cause.</summary>
    private Task ForEachAsync<T>(
        CallContext call, IEnumerable<QueueRow> rows, Func<QueueRow, Task<T>> read, Action<QueueRow, T> apply)
    {
        QueueRow[] wanted = [.. rows.Where(each => each.IsDescribable).Take(MaxDescribed)];
        (long start, int taken) = (time.GetTimestamp(), -1);
        return Waiting.AllAsync([.. Enumerable.Range(0, ConcurrentCalls).Select(_ => RunAsync())]);

        async Task RunAsync()
        {
            while (Interlocked.Increment(ref taken) is var index && index < wanted.Length
                && call.Timeout - time.GetElapsedTime(start) is { Ticks: > 0 } left)
            {
                try
                {
                    Task<T> reading = read(wanted[index]);
                    if (await reading.WithinAsync(left, time, call.Cancellation))
                        apply(wanted[index], await reading);
                }
                catch (AdminException)
                {
                    // The other queues are still counted.
                }

                call.Cancellation.ThrowIfCancellationRequested();
            }
        }
    }
}
