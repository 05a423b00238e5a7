using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Routing.Subscriptions;
using Broker.Server.Security;

namespace Broker.Server.Services.Admin.Queues;

/// <summary>Fences a queue and counts what its deletion would discard. The caller authorizes. Thread-safe.</summary>
internal sealed class QueueContents(
    IClusterView cluster, IShareStates states, ShareSubscriptions subscriptions, QueueRequests groups, IRouter router)
{
    /// <summary>On return, the topics accept no more records until the deletion is rolled back.</summary>
    public async Task FenceAsync(CallContext call, IEnumerable<TopicImage> topics, QueueDeletion deletion)
    {
        foreach (TopicImage topic in topics)
            Require(topic, await states.FenceAsync(deletion.Index, IdsOf(topic), call.Timeout, call.Cancellation));
    }

    /// <summary>Throws if the group has members or, without force, unfinished jobs or dead letters.</summary>
    public async Task RequireUnusedAsync(CallContext call, TopicImage queue, TopicImage? deadLetters, bool force)
    {
        (string[] topics, bool hasMembers, RouteError? error) = await subscriptions.DescribeAsync(call, queue.Name);
        if (error is { Code: not ErrorCode.GroupIdNotFound })
            throw new AdminException(error.Code, error.Message);
        if (!force)
            await RequireEmptyAsync(call, queue, deadLetters, topics.Where(topic => topic != queue.Name));
        if (hasMembers)
            throw QueueRequests.Failure(ErrorCode.NonEmptyGroup, null);
    }

    /// <summary>Those that were neither redriven nor received. An upper bound if both have happened.</summary>
    public async Task<long> CountDeadLettersAsync(CallContext call, string group, TopicImage topic) =>
        await CountLettersAsync(call, topic, await FindFirstLettersAsync(call, group, topic));

    /// <summary>Whether the dead letters that the group with the topic's name has finished count as handled.</summary>
    public async Task<bool> HasReceiversAsync(CallContext call, Destination topic, int partition)
    {
        if (!DeadLetterTopics.IsDefaultName(topic.Name) || cluster.Image.Level < FeatureLevel.QueueSemantics)
            return false;
        return await states.DescribeAsync(topic.Name, [new(topic.Id, partition)], call.Timeout, call.Cancellation)
            is [{ Error: ErrorCode.None } state]
            ? state.TakesDeadLetters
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

    // A record is written to its new topic before it leaves the old one. So that none is missed without fences, the
    // redrive position is read before the jobs, and the end of the dead letters after them.
    private async Task RequireEmptyAsync(
        CallContext call, TopicImage queue, TopicImage? deadLetters, IEnumerable<string> otherTopics)
    {
        long[] firstLetters = deadLetters is null ? [] : await FindFirstLettersAsync(call, queue.Name, deadLetters);
        long jobs = 0;
        foreach (TopicImage topic in otherTopics.Select(cluster.Image.FindTopic).OfType<TopicImage>().Append(queue))
            jobs += await CountJobsAsync(call, queue.Name, topic);
        long letters = deadLetters is null ? 0 : await CountLettersAsync(call, deadLetters, firstLetters);
        if (jobs + letters > 0)
        {
            throw new AdminException(
                ErrorCode.PolicyViolation,
                $"it has {jobs} unfinished jobs and {letters} dead letters that were not redriven; "
                + "finish them, or discard them with the force option");
        }
    }

    private async Task<long> CountLettersAsync(CallContext call, TopicImage topic, long[] firstLetters)
    {
        long[] left = await CountFromAsync(call, topic, firstLetters);
        if (left.Sum() == 0)
            return 0;
        ShareStateResult[] received =
            Require(topic, await states.DescribeAsync(topic.Name, IdsOf(topic), call.Timeout, call.Cancellation));
        return left.Zip(received, (all, each) => each.TakesDeadLetters ? Math.Min(all, each.Backlog) : all).Sum();
    }

    private async Task<long> CountJobsAsync(CallContext call, string group, TopicImage topic)
    {
        ShareStateResult[] found =
            Require(topic, await states.DescribeAsync(group, IdsOf(topic), call.Timeout, call.Cancellation));
        if (topic.Name != group || found.All(each => each.Backlog >= 0))
            return found.Sum(each => Math.Max(0, each.Backlog));

        // A leader with stale metadata reports no backlog for a converted topic. All of its records are jobs.
        long[] records = await CountFromAsync(call, topic, await FindAsync(call, topic, ReadPosition.Earliest));
        return found.Zip(records, (each, all) => each.Backlog < 0 ? all : each.Backlog).Sum();
    }

    private async Task<long[]> FindFirstLettersAsync(CallContext call, string group, TopicImage topic)
    {
        long[] starts = await FindAsync(call, topic, ReadPosition.Earliest);
        if ((await CountFromAsync(call, topic, starts)).Sum() == 0)
            return starts;
        var redriven = await groups.FetchOffsetsAsync(call, Redriver.IdOf(group), requireStable: false);
        return [.. starts.Select((at, i) => Math.Max(at, redriven.GetValueOrDefault(new(topic.Name, i)).Offset))];
    }

    private async Task<long[]> CountFromAsync(CallContext call, TopicImage topic, long[] starts) =>
        [.. (await FindAsync(call, topic, ReadPosition.Latest)).Zip(starts, (end, start) => Math.Max(0, end - start))];

    private async Task<long[]> FindAsync(CallContext call, TopicImage topic, long timestamp)
    {
        using ICallerSession session = router.Open(call, LockLifetime.Timed);
        var destination = new Destination(topic.Name, topic.Id, topic.Partitions.Count, topic.Settings.IsQueue);
        ReadPosition[] found = (await session.FindOffsetsAsync(destination, timestamp, readCommitted: false)).OrThrow();
        return [.. found.Select(each => each.Offset)];
    }
}
