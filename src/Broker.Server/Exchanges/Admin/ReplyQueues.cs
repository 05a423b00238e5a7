using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Replies;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Admin;

/// <summary>
/// Creates and deletes the temporary queues of requesters that have no session on one broker. Such a queue survives
/// the loss of any broker, and expires if its requester does not delete it. Thread-safe.
/// </summary>
internal sealed class ReplyQueues(AdminService admin, TopologyLog log, Authorizer authorizer)
{
    private static readonly Dictionary<string, string?> Expiry = new() { [QueueConfigs.UnusedExpiryMs] = "60000" };

    public async Task<ReplyQueueResponse> OpenAsync(CallContext call, ReplyQueueRequest request)
    {
        string name = TemporaryNames.ForReplies(request.Id, call.Principal);
        if (!authorizer.Allows(call, AclOperation.Create, Resource.Cluster))
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Create, Resource.Topic(name)));

        // Otherwise the requester would learn only after its first request that it cannot read the reply.
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Topic(name)));
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Group(name)));
        CreateQueueRequest queue =
            new(name, Partitions: 1, MaxBytes: TemporaryQueues.MaxBytes, Configs: Expiry, IsTemporary: true);
        bool isNew = (await admin.RunAsync(call with { IsAuthorized = true }, QueueOperations.Create, queue)).Created;

        // The default exchange of a broker that lacks the queue would drop a reply.
        await log.PublishAsync(call);
        return new(name, isNew);
    }

    /// <summary>Needs no ACL, because a caller can name only its own queues.</summary>
    public async Task<ReplyQueueResponse> CloseAsync(CallContext call, ReplyQueueRequest request)
    {
        string name = TemporaryNames.ForReplies(request.Id, call.Principal);
        try
        {
            await admin.RunAsync(call with { IsAuthorized = true }, QueueOperations.Delete, new(name, Force: true));
            return new(name, Changed: true);
        }
        catch (AdminException missing) when (missing.Code == ErrorCode.GroupIdNotFound)
        {
            return new(name, Changed: false);
        }
    }
}
