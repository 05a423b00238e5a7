using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Deletes the finished jobs that only other groups keep in a queue. It never deletes an unfinished job, so a
/// protection does not prevent it. Thread-safe.
/// </summary>
internal sealed class QueueTrimmer(QueueNames names, ShareStates states, Authorizer authorizer, AuditLog audit)
{
    public async Task<TrimQueueResponse> TrimAsync(CallContext call, TrimQueueRequest request)
    {
        string name = request.Name;
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Delete, Resource.Topic(name)));
        QueueImage found = await names.FindGroupAsync(call, name, "it keeps no finished jobs");
        if (found is not { Kind.OwnsTopic: true, Topic: { } queue })
            throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"No queue is named '{name}'.");

        call = call with { Cancellation = AuditLog.Uncancelled };
        ShareStateResult[] results =
            await states.RunAsync(call, name, QueueContents.IdsOf(queue), new StateOperation.Trim());
        long deleted = results.Sum(each => each.Purged);
        int failed = Array.FindIndex(results, each => each.Error != ErrorCode.None);
        ErrorCode error = failed < 0 ? ErrorCode.None : results[failed].Error;
        audit.Changed(call, "TrimQueue", Resource.Topic(name), error, $"jobs={deleted}");
        AdminException.ThrowIfFailed($"Trimming {name}-{failed} failed", error);
        return new(deleted);
    }
}
