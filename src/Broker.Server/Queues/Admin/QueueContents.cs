using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;
using static Broker.Server.Queues.StateOperation;

namespace Broker.Server.Queues.Admin;

/// <summary>Counts, reads and fences a queue's jobs and dead letters. The caller authorizes. Thread-safe.</summary>
internal sealed class QueueContents(ShareStates states, GroupRequests groups, IRouter router)
{
    /// <summary>On return, the topic accepts no more records until the deletion has ended.</summary>
    public async Task FenceAsync(CallContext call, TopicImage topic, QueueDeletion deletion) =>
        Require(topic, await states.RunAsync(call, "", IdsOf(topic), new Fence(deletion.Index)));

    /// <summary>For a forced deletion, which must also succeed if a partition has no leader.</summary>
    public Task TryFenceAsync(CallContext call, TopicImage topic, QueueDeletion deletion) => states.RunAsync(
        call with { Timeout = AbandonedDeletions.Limit / 5 }, "", IdsOf(topic), new Fence(deletion.Index));

    /// <summary>The waiting ones. An upper bound if the topic has other records too.</summary>
    public async Task<long> CountDeadLettersAsync(CallContext call, string group, TopicImage topic)
    {
        LetterRange[] logs = await FindRangesAsync(call, topic);
        if (logs.All(log => log.Length == 0))
            return 0;

        var redriven = await groups.FetchOffsetsAsync(call, Redriver.IdOf(group));
        long waiting = 0;
        foreach ((int index, LetterRange log) in logs.Index())
        {
            long position = Math.Max(log.First, redriven.GetValueOrDefault(new(topic.Name, index)).Offset);
            waiting += await CountLettersAsync(call, topic, index, log with { First = position });
        }

        return waiting;
    }

    /// <summary>Those of the offsets that <see cref="CountDeadLettersAsync"/> counts, if they are in the log.</summary>
    public async Task<long[]> FindWaitingAsync(
        CallContext call, string group, TopicImage topic, int partition, long[] offsets)
    {
        var redriven = await groups.FetchOffsetsAsync(call, Redriver.IdOf(group));
        long position = redriven.GetValueOrDefault(new(topic.Name, partition)).Offset;
        long[] ahead = [.. offsets.Where(offset => offset >= position).Distinct().Order()];
        if (ahead is [])
            return [];

        Destination log = DestinationOf(topic);
        if (await FindReceiversAsync(call, log, partition) is not null)
        {
            return await states.RunAsync(call, topic.Name, [new(topic.Id, partition)], new DescribeJobs(ahead))
                is [{ Details: { } jobs }]
                ? [.. ahead.Where((_, index) => new RecordState(jobs[index].State).Status != RecordStatus.Finished)]
                : throw NoLeader(topic.Name, partition);
        }

        LetterRange[] ranges = Array.ConvertAll(ahead, offset => new LetterRange(offset, offset + 1));
        LetterReport report = await SendAsync(call, log, partition, new(LetterAction.List, ranges));
        return Array.FindAll(ahead, offset => !report.IsSettled(offset));
    }

    /// <summary>The records of a range that a redrive would examine.</summary>
    public async Task<long> CountLettersAsync(CallContext call, TopicImage topic, int partition, LetterRange range)
    {
        Destination destination = DestinationOf(topic);
        if (destination.Kind.HoldsDeadLetters)
            return (await SendAsync(call, destination, partition, new(LetterAction.Count, [range]))).Unsettled;

        long count = await CountRecordsAsync(call, topic, partition, range);
        return count > 0 && await FindReceiversAsync(call, destination, partition) is { } receivers
            ? Math.Min(count, receivers.Backlog)
            : count;
    }

    /// <summary>Leaves out transaction markers and aborted records, unless the leader runs release 1.4.0.</summary>
    public async Task<long> CountRecordsAsync(CallContext call, TopicImage topic, int partition, LetterRange range) =>
        range.Length == 0 ? 0
        : await states.RunAsync(call, "", [new(topic.Id, partition)], new CountRecords(range))
            is [{ Error: ErrorCode.None } found]
            ? (found.Backlog < 0 ? range.Length : found.Backlog)
            : throw NoLeader(topic.Name, partition);

    /// <summary>A page of dead letters without the settled ones, and the offset after it.</summary>
    public async Task<(IReadOnlyList<IncomingRecord> Records, long Next)> ReadLettersAsync(
        CallContext call, Destination topic, ReadPosition from, FetchOptions limits)
    {
        // The caller needs no ACL on the group that receives from the topic.
        using ICallerSession session = router.Open(call with { IsAuthorized = true });
        ReadPosition[] next = [from];
        FetchResult? page = await FindReceiversAsync(call, topic, from.Partition) is not null
            ? await session.BrowseAsync(topic, topic.Name, next, limits)
            : null;

        // The group may have discarded a record, or been reset, just before the read.
        if (page is null || await FindReceiversAsync(call, topic, from.Partition) is null)
            page = await session.ReadAsync(topic, next = [from], limits, CancellationToken.None);

        IReadOnlyList<IncomingRecord> records = RecordsOf(page);
        var read = new LetterRange(from.Offset, next[0].Offset);
        LetterReport report = await SendAsync(call, topic, from.Partition, new(LetterAction.List, [read]));
        return ([.. records.Where(record => !report.IsSettled(record.Offset))], next[0].Offset);
    }

    /// <summary>
    /// Reads or changes the state of single dead letters. A topic without such state, for which only the position of
    /// the redrive group counts, has no settled records and ignores changes.
    /// </summary>
    /// <exception cref="AdminException">The partition has no reachable leader.</exception>
    public async Task<LetterReport> SendAsync(CallContext call, Destination topic, int partition, LetterRequest request)
    {
        if (!topic.Kind.HoldsDeadLetters || request.Ranges.All(range => range.Length == 0))
            return new(request.Ranges.Sum(range => range.Length), []);
        return (await states.RunAsync(call, "", [new(topic.Id, partition)], new Letters(request)))[0].Letters
            ?? throw NoLeader(topic.Name, partition);
    }

    /// <summary>For a change that is needed even if the caller has left. False without a reachable leader.</summary>
    public async Task<bool> TrySendAsync(CallContext call, Destination topic, int partition, LetterRequest request) =>
        await SendAsync(call with { Cancellation = AuditLog.Uncancelled }, topic, partition, request)
            .FailureAsync() is null;

    public static Destination DestinationOf(TopicImage topic) =>
        Destination.Of(new RouteTarget(topic, null, IsByName: false));

    public static IReadOnlyList<IncomingRecord> RecordsOf(FetchResult page) =>
        page.Error is { } error ? throw new AdminException(error) : page.Records;

    /// <summary>
    /// For a queue named NAME.dlq, whose single letters have no state: the state of the group with the topic's name, if
    /// the dead letters that it has finished count as handled.
    /// </summary>
    private async Task<ShareStateResult?> FindReceiversAsync(CallContext call, Destination topic, int partition)
    {
        if (QueueImage.SenderByName(topic.Name) is null || topic.Kind.HoldsDeadLetters)
            return null;

        return await states.DescribeAsync(topic.Name, [new(topic.Id, partition)], call.Timeout, call.Cancellation)
            is [{ Error: ErrorCode.None } state]
            ? (state.TakesDeadLetters ? state : null)
            : throw NoLeader(topic.Name, partition);
    }

    public static PartitionId[] IdsOf(TopicImage topic) =>
        [.. Enumerable.Range(0, topic.Partitions.Count).Select(index => new PartitionId(topic.Id, index))];

    private static ShareStateResult[] Require(TopicImage topic, ShareStateResult[] results) =>
        Array.FindIndex(results, result => result.Error != ErrorCode.None) is >= 0 and int index
            ? throw NoLeader(topic.Name, index)
            : results;

    private static AdminException NoLeader(string topic, int partition) =>
        new(ErrorCode.LeaderNotAvailable, $"{topic}-{partition} has no reachable leader");

    public async Task<long> CountJobsAsync(CallContext call, string group, TopicImage topic)
    {
        ShareStateResult[] found =
            Require(topic, await states.DescribeAsync(group, IdsOf(topic), call.Timeout, call.Cancellation));
        if (topic.Name != group || found.All(each => each.Backlog >= 0))
            return found.Sum(each => Math.Max(0, each.Backlog));

        // A leader with stale metadata reports no backlog for a converted topic. All of its records are jobs.
        return found.Zip(await FindRangesAsync(call, topic), (at, log) => at.Backlog < 0 ? log.Length : at.Backlog)
            .Sum();
    }

    /// <summary>The log start offset and the high watermark of each partition.</summary>
    public async Task<LetterRange[]> FindRangesAsync(CallContext call, TopicImage topic)
    {
        using ICallerSession session = router.Open(call);
        Destination log = DestinationOf(topic);
        var starts = (await session.FindOffsetsAsync(log, ReadPosition.Earliest, readCommitted: false)).OrThrow();
        var ends = (await session.FindOffsetsAsync(log, ReadPosition.Latest, readCommitted: false)).OrThrow();
        return [.. starts.Zip(ends, (start, end) => new LetterRange(start.Offset, end.Offset))];
    }
}
