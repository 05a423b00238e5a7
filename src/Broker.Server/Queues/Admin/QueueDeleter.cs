using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

// The steps of a deletion:
//   1. record it in the metadata
//   2. commit a write fence in every partition of the queue and of its dead-letter topic
//   3. check that both are empty, and whether another group needs the dead-letter topic, which then stays
//   4. delete the topics and the group's configs in one metadata change, if the record of step 1 still stands
//   5. delete the share groups of the queue and of its dead letters, and remove the record
// A failure before step 4 rolls back by removing the record, which lifts the fences. If this broker cannot finish or
// roll back, AbandonedDeletions does.

/// <summary>Deletes a queue, or another share group. Thread-safe.</summary>
internal sealed class QueueDeleter(
    IClusterView cluster,
    QueueNames names,
    QueueChanges changes,
    DeletionCheck check,
    QueueContents contents,
    ShareSubscriptions subscriptions,
    ShareGroupRequests shares,
    GroupRequests groups,
    TopicService topics,
    ProtectionGuard protection,
    Authorizer authorizer,
    AuditLog audit)
{
    public async Task<DeleteQueueResponse> DeleteAsync(CallContext call, DeleteQueueRequest request)
    {
        string name = request.Name;
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Delete, Resource.Group(name)));
        await cluster.CatchUpAsync(call);
        if (cluster.Image.FindQueue(name) is not { } queue)
        {
            return request.KeepsDeadLetters
                ? new(await FinishAsync(call, name))
                : await DeleteGroupAsync(call, request);
        }

        try
        {
            return await DeleteQueueAsync(call, queue, request.Force, keepsLetters: request.KeepsDeadLetters);
        }
        catch (AdminException e)
            when (e.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed)
        {
            throw new AdminException(e.Code, $"{e.Message} To delete only the share group, use `broker group delete`.");
        }
    }

    /// <summary>The caller has authorized Delete on the group.</summary>
    /// <param name="confirm">Runs just before step 4, when the queue takes no more jobs, and throws to keep it.</param>
    /// <param name="isExpiry">The queue's own rules delete it, which a protection allows.</param>
    public async Task<DeleteQueueResponse> DeleteQueueAsync(
        CallContext call, QueueImage queue, bool force, Func<Task>? confirm = null, bool keepsLetters = false,
        bool isExpiry = false)
    {
        string name = queue.Name;
        DeadLetterScan? letters = keepsLetters ? null : check.BeginScan(call, queue, force);
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.AlterConfigs, Resource.Group(name)));
        foreach (TopicImage topic in DeletionCheck.TopicsOf(queue, letters))
            AdminException.ThrowIfFailed(topics.Denial(call, AclOperation.Delete, topic.Name));

        // Once it has begun, the controller cannot distinguish this deletion from an expiry.
        if (!isExpiry && await protection.CheckDeletionAsync(call, "DeleteQueue", queue.Topic!) is { } refusal)
            throw new AdminException(refusal);

        // Checked before the fences too, so that a refused deletion does not pause a busy queue's producers.
        call = call with { IsAuthorized = true, Cancellation = AuditLog.Uncancelled };
        await check.RequireUnusedAsync(call, queue, letters, force);
        await DeleteAtomicallyAsync(call, queue, letters, force, confirm);

        string? kept = letters?.ReasonToKeep is null ? null : letters.Topic.Name;
        string detail = (force ? "force" : "") + (kept is null ? "" : $" kept={kept}");
        audit.Changed(call, "DeleteQueue", $"{Resource.Topic(name)}", detail.TrimStart());
        string? note = check.NoteOf(call, queue, letters);
        bool discards = kept is not null && force && !cluster.Image.GroupOf(kept).Protections.Any();
        if (discards && !await TryDiscardAsync(call, name, letters!))
            note += $" So that no redrive returns the queue's own dead letters, reset group '{Redriver.IdOf(name)}'.";

        // After a failure the deletion's record remains, so AbandonedDeletions repeats the step.
        await FinishAsync(call, name).FailureAsync();
        return new(WasQueue: true) { KeptTopic = kept, Note = note };
    }

    /// <summary>Runs the last step of a deletion. False if no deletion of this name has got that far.</summary>
    public async Task<bool> FinishAsync(CallContext call, string name)
    {
        QueueImage group = cluster.Image.GroupOf(name);
        if (group.Deletion is not { } deletion || group.State.IsDeleting)
            return false;

        // The group stays if a member has joined it, or if it belongs to a new queue by now.
        if (!group.Kind.OwnsTopic)
            Check(await subscriptions.DeleteAsync(call with { IsAuthorized = true }, name));
        if (group.DefaultDeadLetters is null)
            Check(await DeleteDeadLetterGroupAsync(call with { IsAuthorized = true }, name));
        await changes.CommitAsync(call, new EndQueueDeletion(name, deletion.Index, IsRollback: false));
        return true;

        static void Check(RouteError? error)
        {
            if (error is { Code: not (ErrorCode.GroupIdNotFound or ErrorCode.NonEmptyGroup) })
                throw new AdminException(error);
        }
    }

    /// <summary>Changes nothing if the topics are already deleted.</summary>
    public Task RollBackAsync(CallContext call, string name, QueueDeletion deletion) =>
        changes.CommitAsync(call, new EndQueueDeletion(name, deletion.Index, IsRollback: true));

    /// <summary>
    /// Moves the queue's redrive position past the letters in a kept topic, or a new queue of that name would inherit
    /// them. The offsets are from before the deletion, so they pass no letter of such a queue.
    /// </summary>
    private async Task<bool> TryDiscardAsync(CallContext call, string queue, DeadLetterScan letters)
    {
        if (letters.Ends is not { } ends)
            return false;
        return ends.All(end => end == 0) || await groups.CommitAsync(
            call with { Timeout = call.Timeout / 6 }, Redriver.IdOf(queue), letters.Topic.Name,
            ends.Select((end, index) => new ReadPosition(index, end)), letters.Topic.Id).FailureAsync() is null;
    }

    /// <summary>The caller needs no ACL on this group, so it stays if it has state in another topic.</summary>
    private async Task<RouteError?> DeleteDeadLetterGroupAsync(CallContext call, string queue)
    {
        string group = QueueConfigs.DeadLetterTopicOf(queue);
        (string[]? read, RouteError? error) = await subscriptions.FindAsync(call, group);
        return read?.All(topic => topic == group) == true ? await subscriptions.DeleteAsync(call, group) : error;
    }

    private async Task<DeleteQueueResponse> DeleteGroupAsync(CallContext call, DeleteQueueRequest request)
    {
        if (await FinishAsync(call, request.Name))
            return new(WasQueue: true);
        await names.FindGroupAsync(call, request.Name, "delete it by its name in that virtual host");
        try
        {
            await shares.DeleteAsync(call with { IsAuthorized = true }, request.Name);
            return new(WasQueue: false);
        }
        catch (AdminException e) when (request.IsRetry && e.Code == ErrorCode.GroupIdNotFound)
        {
            // A consumer group of this name gives the same error, and still exists.
            if (await groups.FindAsync(call with { IsAuthorized = true }, request.Name) is not null)
                throw;
            return new(WasQueue: cluster.Image.FindTopic(request.Name) is null);
        }
    }

    private async Task DeleteAtomicallyAsync(
        CallContext call, QueueImage queue, DeadLetterScan? letters, bool force, Func<Task>? confirm)
    {
        var own = new QueueDeletion(queue.Id, cluster.Self, cluster.Image.Brokers[cluster.Self].Process);
        await changes.CommitAsync(call, new BeginQueueDeletion(queue.Name, own));
        if (cluster.Image.FindQueue(queue.Id) is { Deletion: { } deletion } begun && begun.State.IsDeleting)
        {
            try
            {
                if (force && confirm is null)
                    await contents.TryFenceAsync(call, queue.Topic!, deletion);
                else if (force)
                    await contents.FenceAsync(call, queue.Topic!, deletion);
                await check.RequireUnusedAsync(call, queue, letters, force, deletion);
                if (confirm is not null)
                    await confirm();
                TopicImage[] deleted = DeletionCheck.TopicsOf(queue, letters);
                int count = deleted.Sum(topic => topic.Partitions.Count);
                await changes.CommitAsync(
                    call, new CommitQueueDeletion(queue.Name, deletion.Index, [.. deleted.Select(t => t.Id)], count));
            }
            catch (AdminException) when (IsDeleted())
            {
                // A concurrent call has deleted it.
            }
            finally
            {
                if (!IsDeleted())
                    await RollBackAsync(call, queue.Name, deletion).FailureAsync();
            }
        }

        if (!IsDeleted())
        {
            throw new AdminException(
                ErrorCode.RequestTimedOut, "the deletion took too long or met a concurrent change; try again");
        }

        bool IsDeleted() => cluster.Image.FindTopic(queue.Id) is null;
    }
}
