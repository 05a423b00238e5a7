using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Decides whether a queue may be deleted, and whether its dead-letter topic goes with it. Force gives up the queue's
/// topic and its own dead letters, but never those of another group. The caller authorizes. Thread-safe.
/// </summary>
internal sealed class DeletionCheck(
    IClusterView cluster,
    QueueContents contents,
    UnreadRecords unread,
    ShareSubscriptions subscriptions,
    GroupRequests groups,
    Authorizer authorizer,
    TimeProvider time)
{
    /// <summary>The topics that a deletion removes.</summary>
    public static TopicImage[] TopicsOf(QueueImage queue, DeadLetterScan? letters) =>
        letters is { ReasonToKeep: null } ? [letters.Topic, queue.Topic!] : [queue.Topic!];

    /// <summary>Null if the queue has no topic with the default name for its dead letters.</summary>
    public DeadLetterScan? BeginScan(CallContext call, QueueImage queue, bool force)
    {
        // A declared queue was created without one, so the name alone does not make the topic its own.
        bool isConfigured = queue.DeadLetterTopic == queue.DefaultDeadLetters?.Name;
        if (queue.DefaultDeadLetters is not { } topic || (!isConfigured && queue.Declaration is not null))
            return null;

        QueueImage letters = cluster.Image.GroupOf(topic.Name);
        return new(queue.Name, topic, contents, groups, time)
        {
            IsForced = force,
            IsConfigured = isConfigured,
            ReasonToKeep = letters.Kind.OwnsTopic ? "it is a queue"
                : letters.State.IsRestoring && !queue.PriorState.IsRestoring ? "it is being restored"
                : letters.Protections.Any() ? "it is protected"
                : DeadLetterReferences.FindUser(cluster.Image, topic.Name, queue.Name) is { } group
                    ? $"it is the dead-letter topic of {NameOf(call, group)}"
                : null,
        };
    }

    /// <summary>
    /// Throws if the group has members or, without force, if there are unfinished jobs, dead letters, or records that
    /// another group has not read.
    /// </summary>
    /// <param name="deletion">If it has begun, the topics are fenced first, so that the result stays true.</param>
    public async Task RequireUnusedAsync(
        CallContext call, QueueImage queue, DeadLetterScan? letters, bool force, QueueDeletion? deletion = null)
    {
        if (!force && queue.PriorState.IsRestoring)
            throw NotEmpty(queue, "it is being restored; wait for that");
        if (!force && deletion is not null)
            await contents.FenceAsync(call, queue.Topic!, deletion);

        (string[] topics, bool hasMembers, RouteError? error) = await subscriptions.DescribeAsync(call, queue.Name);
        if (error is { Code: not ErrorCode.GroupIdNotFound })
            throw new AdminException(error);
        await ScanAsync(call, letters, deletion);
        if (!force)
            await RequireEmptyAsync(call, queue, letters, topics.Except([queue.Name]));
        if (hasMembers)
            throw new AdminException(ErrorCode.NonEmptyGroup, GroupRequests.HasMembers);
    }

    /// <summary>What the deletion of the queue has left behind; null for nothing.</summary>
    public string? NoteOf(CallContext call, QueueImage queue, DeadLetterScan? letters)
    {
        string? kept = letters?.ReasonToKeep is { } reason ? $"Topic '{letters.Topic.Name}' was kept: {reason}." : null;
        return DeadLetterReferences.FindUser(cluster.Image, queue.Name, queue.Name) is { } group
            ? ($"The dead letters of {NameOf(call, group)} stay pending until '{queue.Name}' exists again, or you "
                + $"change its {ShareConfigTable.DeadLetterTopic}. {kept}").TrimEnd()
            : kept;
    }

    public string NameOf(CallContext call, string group) =>
        authorizer.Allows(call with { IsAuthorized = false }, AclOperation.Describe, Resource.Group(group))
            ? $"group '{group}'"
            : "another group";

    private static AdminException NotEmpty(QueueImage queue, string text) =>
        new(ErrorCode.PolicyViolation, text, new(RefusalReason.NotEmpty, queue.Name));

    private async Task ScanAsync(CallContext call, DeadLetterScan? letters, QueueDeletion? deletion)
    {
        // A topic that is being restored has only what its backup has.
        QueueImage? group = letters is null ? null : cluster.Image.GroupOf(letters.Topic.Name);
        if (letters is null || group!.Kind.OwnsTopic || group.State.IsRestoring)
            return;

        // The deletion must still have time after a scan that gives up.
        call = call with { Timeout = (deletion is null ? call.Timeout : AbandonedDeletions.Limit) / 3 };
        try
        {
            if (deletion is not null && letters.ReasonToKeep is null)
                await contents.FenceAsync(call, letters.Topic, deletion);
            await letters.ContinueAsync(call);
        }
        catch (AdminException failure) when (letters.IsForced)
        {
            letters.GiveUp($"it could not be checked for other groups' dead letters ({failure.Message})");
        }
    }

    // A record is written to its new topic before it leaves the old one. So that none is missed without fences, the
    // dead letters are read both before and after the jobs.
    private async Task RequireEmptyAsync(
        CallContext call, QueueImage queue, DeadLetterScan? letters, IEnumerable<string> others)
    {
        long jobs = 0;
        foreach (TopicImage topic in others.Select(cluster.Image.FindTopic).Append(queue.Topic).OfType<TopicImage>())
            jobs += await contents.CountJobsAsync(call, queue.Name, topic);
        await ScanAsync(call, letters, null);
        if (jobs > 0 || letters?.Own > 0)
        {
            throw NotEmpty(
                queue,
                $"it has {CountText.Of(jobs, "unfinished job")} and {CountText.Of(letters?.Own ?? 0, "dead letter")}; "
                + "finish them first");
        }

        foreach (TopicImage topic in TopicsOf(queue, letters))
        {
            if (!cluster.Image.GroupOf(topic.Name).State.IsRestoring
                && await unread.FindAsync(call, queue.Name, topic) is var (group, count))
            {
                throw NotEmpty(
                    queue,
                    $"{NameOf(call, group)} has not read {CountText.Of(count, "record")} of '{topic.Name}'; "
                    + "let it finish first");
            }
        }
    }
}
