using System.Buffers.Text;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Broker.Server.Security.Peers;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Services;

/// <summary>Declares and deletes the queues of virtual hosts. The caller refreshes the image. Thread-safe.</summary>
internal sealed class QueueDeclarer(
    IClusterView cluster, MetadataWatch watch, TopologyLog log, TopologyAccess access, IReplicatedQueues replicated,
    QueueRemover cleanup, ProcessIncarnation process, RandomIds ids, TimeProvider time)
{
    /// <summary>An attempt fails if another client creates or deletes the queue meanwhile.</summary>
    private const int MaxAttempts = 5;

    /// <param name="connection">Owns the queue if the spec is exclusive; otherwise 0.</param>
    public async Task<(QueueDeclaration Queue, bool IsNew)> DeclareAsync(
        CallContext call, string host, QueueSpec spec, long connection, bool validateOnly)
    {
        var wanted = new QueueDeclaration(
            host, spec.Name == "" ? GenerateName() : spec.Name, spec.IsDurable && !spec.IsExclusive, spec.IsAutoDelete,
            spec.Arguments.Normalize())
        {
            Policy = spec.Policy,
        };
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (log.Image.FindQueue(host, wanted.Name) is not { Address: { } current })
            {
                QueueDeclaration queue = Prepare(call, wanted, spec.IsInMemory, connection);
                if (await TryCreateAsync(call, queue, validateOnly) is { } created)
                    return (created, true);
                continue;
            }

            access.RequireQueue(call, AclOperation.Create, current);
            if (!validateOnly)
                Touch(current);
            if (!await StaysAsync(call, current))
                continue;
            RequireOwner(current, connection, isStrict: true);
            ReplyException.ThrowIfInvalid(DeclarationRules.Compare(log.Image, current, wanted));
            await log.PublishAsync(call, current);
            return (current, false);
        }

        throw new ReplyException(ReplyCode.InternalError, $"{wanted} keeps being created and deleted; try again");
    }

    /// <inheritdoc cref="IReplicatedQueues.DeleteAsync"/>
    public Task DeleteAsync(CallContext call, QueueDeclaration queue, bool ifEmpty, Func<Task>? confirm = null) =>
        queue.Kind.IsInMemory
            ? log.ChangeAsync(call, new DeclarationRemoved(queue))
            : replicated.DeleteAsync(call, queue, ifEmpty, confirm);

    public void Touch(QueueDeclaration queue)
    {
        if (!queue.Kind.IsInMemory)
            replicated.Touch(queue);
    }

    /// <param name="isStrict">Also refuses to give a shared queue to the connection.</param>
    public void RequireOwner(QueueDeclaration queue, long connection, bool isStrict = false)
    {
        bool isOwner = queue.Process == process && queue.Connection == connection;
        if (queue.IsExclusive ? !isOwner : isStrict && connection != 0)
        {
            throw new ReplyException(
                ReplyCode.ResourceLocked,
                $"cannot obtain exclusive access to locked {queue}. It could be originally declared on another "
                + "connection or the exclusive property value does not match that of the original declaration.");
        }
    }

    public bool IsLost(QueueDeclaration queue) => LostQueues.Contains(cluster, queue.Id);

    /// <summary>Waits for the outcome if the queue is being deleted, or its broker is about to be fenced.</summary>
    public async ValueTask<bool> StaysAsync(CallContext call, QueueDeclaration queue)
    {
        bool isDecided = cleanup.RemovalOf(queue.Id) is { } removal
            ? await removal.WithinAsync(call.Timeout, time, call.Cancellation)
            : await watch.UntilAsync(image => !IsEnding(image) || !Exists(image), call.Timeout, call.Cancellation);
        return isDecided
            ? Exists(log.Image)
            : throw new ReplyException(ReplyCode.InternalError, IsLost(queue)
                ? $"{queue} ended with its broker, and declaring it needs the metadata quorum; start the stopped voters"
                : $"{queue} is being deleted, or its broker is unreachable; try again");

        bool Exists(ClusterImage image) => image.FindQueueId(queue.VirtualHost, queue.Name) == queue.Id;

        bool IsEnding(ClusterImage image) => queue.Kind.IsInMemory
            ? IsLost(queue) || (queue.Owner != cluster.Self
                && (!cluster.IsAlive(queue.Owner) || cluster.IsUnreachable(queue.Owner)))
            : image.QueueOf(queue).State.IsDeleting;
    }

    /// <summary>With ACLs, the name grants access, so it must not come from the seeded source.</summary>
    private string GenerateName() => TopologyNames.GeneratedPrefix
        + Base64Url.EncodeToString(access.IsEnabled ? PeerKeys.NewNonce(16) : ids.NewGuid().ToByteArray());

    /// <summary>Completes, authorizes and validates the declaration of a new queue.</summary>
    private QueueDeclaration Prepare(in CallContext call, QueueDeclaration wanted, bool isTransient, long connection)
    {
        string host = wanted.VirtualHost;
        QueueDeclaration queue = log.Image.Topology.WithDefaultType(wanted) with
        {
            Id = ids.NewTopicId(),
            Topic = TopologyNames.TopicsFor(host, wanted.Name).First(),
            Owner = isTransient ? cluster.Self : BrokerId.None,
            Process = isTransient ? process : default,
            Connection = connection,
            Principal = TopicService.ChargedPrincipal(call),
        };
        access.RequireQueue(call, AclOperation.Create, queue);
        ReplyException.ThrowIfInvalid(DeclarationRules.Check(queue));
        QueueImage drafted = log.Image.QueueOf(queue);
        access.RequireDeadLetters(call, log.Image, drafted);
        return drafted.DeadLetterExchange is null ? queue : queue with { Creator = DeadLetterOwner.Encode(call) };
    }

    private async Task<QueueDeclaration?> TryCreateAsync(CallContext call, QueueDeclaration queue, bool validateOnly)
    {
        try
        {
            await (queue.Kind.IsInMemory
                ? log.ChangeAsync(call, queue, validateOnly)
                : replicated.CreateAsync(call, queue, validateOnly));
            return validateOnly ? queue : log.Image.FindQueue(queue.Id)?.Declaration;
        }
        catch (ReplyException taken) when (taken.KafkaCode == ErrorCode.TopicAlreadyExists)
        {
            return null;
        }
    }
}
