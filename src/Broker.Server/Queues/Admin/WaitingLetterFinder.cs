using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Finds the records that a queue's count of dead letters includes. Thread-safe.</summary>
internal sealed class WaitingLetterFinder(IClusterView cluster, QueueContents contents, Authorizer authorizer)
{
    /// <summary>A list must not wait for a failover.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <returns>Those of the offsets whose records were neither redriven nor handled.</returns>
    public async Task<long[]> FindAsync(CallContext call, string group, int partition, long[] offsets)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Group(group)));
        if (cluster.Image.GroupOf(group).WaitingLetters is not { } name || !authorizer.CanSeeTopic(call, name)
            || cluster.Image.FindTopic(name) is not { } topic)
        {
            throw new AdminException(
                ErrorCode.ResourceNotFound, $"'{group}' has no dead-letter topic that this user may describe.");
        }

        return (uint)partition < topic.Partitions.Count
            ? await contents.FindWaitingAsync(
                call with { IsAuthorized = true, Timeout = Timeout }, group, topic, partition, offsets)
            : throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"{name}-{partition} does not exist.");
    }
}
