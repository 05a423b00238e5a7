using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>Counts, purges and auto-deletes queues of either kind, for authorized callers. Thread-safe.</summary>
internal sealed class QueueDirectory(
    LeaderCalls leaders, ConsumerRegistry consumers, TopologyService topology, ConfigAlteration configs,
    AdminService admin)
{
    private const string AbandonedExpiryMs = "60000";

    private ClusterImage Image => leaders.Cluster.Image;

    public Destination DestinationOf(QueueDeclaration queue) => Destination.Of(Image.QueueOf(queue));

    public bool Exists(Destination target) =>
        !target.Kind.IsInMemory ? Image.FindTopic(target.Id) is not null
        : target.Kind.IsReplyAddress
            ? target.Owner == leaders.Cluster.Self || leaders.Cluster.IsAlive(target.Owner!.Value)
        : Image.FindQueue(target.Id) is not null && !LostQueues.Contains(leaders.Cluster, target.Id);

    /// <summary>Whether a call has failed because its queue is deleted. Only a topic's leader can lag.</summary>
    public bool IsGone(Destination target, ChangeResult error) =>
        !Exists(target) || (target.Kind.IsInMemory && error.Code == ErrorCode.UnknownTopicOrPartition);

    /// <summary>Whether a queue that is gone has ended without a deletion, which a publisher must expect.</summary>
    public bool HasVanished(QueueDeclaration queue) => queue.Kind switch
    {
        // A reply is routed without a look at its requester, which may have left long ago.
        QueueKind.DirectReply => true,
        QueueKind.Transient => leaders.Cluster.HasExited(queue.Owner)
            || Image.Brokers.GetValueOrDefault(queue.Owner) is not { IsAlive: true } owner
            || owner.Process != queue.Process,
        QueueKind.Native or QueueKind.Declared or QueueKind.Temporary or QueueKind.Delay or QueueKind.DeadLetters
            or QueueKind.Subscription or QueueKind.ShareGroup => false,
    };

    /// <summary>Applies the limits and expiry that are due, and is a use. Null if the queue is deleted.</summary>
    /// <exception cref="ReplyException">The queue is unavailable.</exception>
    public async Task<QueueCounts?> CountAsync(CallContext call, Destination queue, bool awaitsPending = false) =>
        (await CountPartitionsAsync(call, queue, awaitsPending))?.Aggregate((sum, part) =>
            new(sum.Messages + part.Messages, sum.Bytes + part.Bytes, Math.Max(sum.Consumers, part.Consumers)));

    /// <summary>In the order of the partitions. Null if the queue is gone.</summary>
    public async Task<QueueCounts[]?> CountPartitionsAsync(CallContext call, Destination queue, bool awaitsPending)
    {
        PartResult[] parts = await leaders.RetryAsync(
            new CountCall(call, queue.Id, ReadPosition.All(queue.Partitions), queue.Name, awaitsPending)
            {
                Owner = queue.Owner,
            });
        if (parts.Select(part => part.Failure).FirstOrDefault(each => each is not null) is { } error)
            return IsGone(queue, error) ? null : throw Unavailable(queue, error);
        return [.. parts.Cast<QueueResult>().Select(part => part.Counts)];
    }

    /// <summary>
    /// Makes a transient queue refuse messages and consumers until it is deleted. Returns what it had then, or null if
    /// it is gone or its owner runs release 1.4.0.
    /// </summary>
    /// <exception cref="ReplyException">A condition does not hold, or the queue is unavailable.</exception>
    public static async Task<QueueCounts?> EndAsync(
        LeaderCalls leaders, CallContext call, QueueDeclaration queue, bool ifUnused, bool ifEmpty)
    {
        EndQueueCall end = new(call, queue.Id, ReadPosition.All(1), ifUnused, ifEmpty) { Owner = queue.Owner };
        PartResult result = (await leaders.RetryAsync(end))[0];
        return result.Failure switch
        {
            null => ((QueueResult)result).Counts,
            { Code: ErrorCode.PolicyViolation } error => throw ReplyException.Of(
                error.Code, $"{queue} not empty", new(RefusalReason.NotEmpty, queue.Name)),
            { Code: ErrorCode.NonEmptyGroup } => throw new ReplyException(
                ReplyCode.PreconditionFailed, $"{queue} in use"),
            { Code: ErrorCode.UnsupportedVersion or ErrorCode.UnknownTopicOrPartition } => null,
            var error => throw new ReplyException(ReplyCode.InternalError, $"{queue} is unavailable: {error.Message}"),
        };
    }

    /// <summary>Spares the messages that consumers hold. Returns how many it removed.</summary>
    public async Task<long> PurgeAsync(CallContext call, Destination queue)
    {
        string id = queue.Kind.IsInMemory ? TransientIds.Of(queue.Id) : queue.Name;
        try
        {
            return (await admin.RunAsync(call, QueueOperations.Purge, new(id))).Purged;
        }
        catch (AdminException failure)
        {
            throw ReplyException.Of(failure.Result);
        }
    }

    /// <summary>
    /// Call it once a replicated auto-delete queue has a consumer. If the last one is lost with its broker, nothing
    /// reports that, so from now on the queue also expires. The next consumer repeats a failed attempt.
    /// </summary>
    public async Task ExpireWhenAbandonedAsync(QueueDeclaration queue)
    {
        if (Image.FindQueue(queue.Id) is not { Rules.ExpiresMs: null })
            return;
        ConfigChange expiry = new(QueueConfigs.UnusedExpiryMs, ConfigOperation.Set, AbandonedExpiryMs);
        ConfigResource change = new(ConfigResource.Topic, queue.Topic, ReplacesAll: false, [expiry]);
        await configs.AlterAsync(CallContext.OfBroker(leaders.Cluster.Self, default), [change], validateOnly: false);
    }

    /// <summary>Call it after a consumer of a replicated auto-delete queue is no longer listed.</summary>
    public async Task DeleteIfUnusedAsync(QueueDeclaration queue)
    {
        if (consumers.HasLocal(queue.Topic) || await consumers.FindAsync(queue.Topic) is not [])
            return;
        var self = CallContext.OfBroker(leaders.Cluster.Self, default);
        await Waiting.FirstAsync(CountAsync(self, DestinationOf(queue), awaitsPending: true));
        await topology.Remover.RemoveAsync(queue);
    }

    private static ReplyException Unavailable(Destination queue, RouteError error) =>
        new(ReplyCode.InternalError, $"queue '{queue.Name}' is unavailable: {error.Message}");
}
