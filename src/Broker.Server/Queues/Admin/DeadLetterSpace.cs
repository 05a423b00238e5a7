using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;

namespace Broker.Server.Queues.Admin;

/// <summary>Deletes handled dead letters when their topic is so full that it blocks a queue. Thread-safe.</summary>
internal sealed class DeadLetterSpace(
    IClusterView cluster, ShareStates states, GroupRequests groups, LogRequests logs, Authorizer authorizer)
{
    private static readonly TimeSpan DescribeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns whether it deleted any. The queue's pending dead letters then follow.</summary>
    public async Task<bool> FreeAsync(CallContext call, string group, TopicId source)
    {
        // The records of a queue are its own group's jobs, even after a redrive has copied them.
        if (cluster.Image.FindTopic(source) is not { } topic || cluster.Image.FindQueue(topic) is not null
            || !await IsBlockedByAsync(call, group, topic)
            || authorizer.Denies(call, AclOperation.Delete, Resource.Topic(topic.Name)))
        {
            return false;
        }

        var committed = await groups.FetchOffsetsAsync(call, Redriver.IdOf(group), QueueContents.DestinationOf(topic));
        int[] all = [.. Enumerable.Range(0, topic.Partitions.Count)];
        long[] starts = await logs.RequireOffsetsAsync(call, topic.Name, all, ReadPosition.Earliest);
        bool isFreed = false;

        // These letters have copies, so a protection does not keep them.
        call = call with { IsAuthorized = true };
        foreach ((int index, long start) in all.Zip(starts))
        {
            (long Offset, string?) position = committed.GetValueOrDefault(new(topic.Name, index));
            if (TopicCursor.CopiedFrom(position) <= start && start < position.Offset)
                isFreed |= await logs.DeleteRecordsAsync(call, topic, index, position.Offset) == ErrorCode.None;
        }

        return isFreed;
    }

    private async Task<bool> IsBlockedByAsync(CallContext call, string group, TopicImage deadLetters)
    {
        if (cluster.Image.FindQueue(group)?.Topic is not { } queue)
            return false;
        ErrorCause full = new(RefusalReason.BacklogFull, deadLetters.Name);
        return (await states.DescribeAsync(group, QueueContents.IdsOf(queue), DescribeTimeout, call.Cancellation))
            .Any(each => each.DeadLetterCause == full);
    }
}
