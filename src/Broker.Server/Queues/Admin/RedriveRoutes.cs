using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>One call of a redrive, resolved and authorized.</summary>
/// <param name="Group">The name of the queue or group whose jobs have failed.</param>
/// <param name="Source">The topic or queue in which its dead letters wait.</param>
/// <param name="Target">Null for each dead letter's original topic.</param>
internal sealed record RedriveStep(
    CallContext Call, ICallerSession Session, string Group, Destination Source, Destination? Target, bool IsDryRun)
{
    /// <summary>The queue's declaration, if its dead-letter exchange has written to the source.</summary>
    public QueueDeclaration? Declared { get; init; }

    /// <summary>The letters are received as the source's jobs, instead of read from its log. Needs a target.</summary>
    public bool Receives { get; init; }
}

/// <summary>Finds the source and the target of a redrive, and authorizes the caller. Thread-safe.</summary>
internal sealed class RedriveRoutes(
    IClusterView cluster, QueueNames names, LetterTargets targets, Authorizer authorizer)
{
    public async Task<RedriveStep> FindAsync(
        CallContext call, ICallerSession session, RedriveStepRequest request, RedriveCursor? cursor)
    {
        QueueImage queue = await FindQueueAsync(call, request.Group, request.DeadLetterTopic);
        Destination? source = names.Visible(call, queue)?.Declaration is null ? null
            : cursor is QueueCursor at
                ? targets.FindVisible(call, new(at.Source)) ?? throw Deleted("the queue that has the dead letters")
            : await targets.FindAsync(call, queue, request.DeadLetterTopic);
        if (source is null)
            return await FromLogAsync(call, session, GroupOf(queue, request.Group), request, cursor);

        // Like the source, the target is first a queue of the same virtual host.
        QueueDeclaration declared = queue.Declaration!;
        targets.RequireUnambiguous(declared, source);
        if (request.TargetTopic is { } name && cluster.Image.FindQueue(declared.VirtualHost, name) is { } named)
        {
            request = !named.Kind.IsInMemory
                ? request with { TargetTopic = named.Name }
                : throw Invalid($"the target '{name}' is a transient queue");
        }

        if (cursor is TopicCursor || cluster.Image.FindQueue(source.Id) is not { } holder)
        {
            if (queue.Kind.IsInMemory && request.TargetTopic is null)
                throw Invalid($"the topic '{source.Name}' cannot be redriven to a transient queue; name a target");
            request = request with { DeadLetterTopic = source.Name };
            return await FromLogAsync(call, session, queue, request, cursor) with { Declared = declared };
        }

        Destination target = request.TargetTopic is { } other
            ? (await session.ResolveAsync(other, AclOperation.Describe)).OrThrow()
            : targets.Find(queue.Id) ?? throw Deleted("the queue");
        if (target.Id == source.Id)
            throw Invalid("the target is the queue that has the dead letters");
        if (!request.DryRun)
            AuthorizeReceiver(call, holder, source, target);
        return new(call, session, queue.Name, source, target, request.DryRun) { Declared = declared, Receives = true };
    }

    public async Task<RedriveStep> FindAsync(CallContext call, ICallerSession session, RedriveRecordRequest request)
    {
        QueueImage group = GroupOf(await FindQueueAsync(call, request.Group, request.DeadLetterTopic), request.Group);
        Require(call, request.DryRun ? AclOperation.Describe : AclOperation.Read, Resource.Group(group.Name));
        return await ResolveAsync(call, session, group, request.DeadLetterTopic, request.TargetTopic, request.DryRun);
    }

    private static AdminException Deleted(string what) => new(ErrorCode.UnknownTopicOrPartition, $"{what} was deleted");

    private static AdminException Invalid(string message) => new(ErrorCode.InvalidRequest, message);

    /// <summary>A consumer group that has a dead-letter topic keeps its name, whatever is declared.</summary>
    private async Task<QueueImage> FindQueueAsync(CallContext call, string name, string? source)
    {
        if (string.IsNullOrWhiteSpace(name))
            throw new AdminException(ErrorCode.InvalidGroupId, "the group id is blank");
        QueueImage queue = await names.FindAsync(call, name), group = cluster.Image.GroupOf(name);
        bool isGroup = group.WaitingLetters is { } letters && (source ?? letters) == letters
            && authorizer.CanSeeTopic(call, letters) && !targets.IsTarget(queue, cluster.Image.FindTopic(letters)?.Id);
        return isGroup ? group : queue;
    }

    /// <summary>A transient queue has no dead-letter topic, but a consumer group with the same name may.</summary>
    private QueueImage GroupOf(QueueImage queue, string name) => !queue.Kind.IsInMemory ? queue
        : name == queue.Name ? cluster.Image.GroupOf(name)
        : throw Invalid($"{queue.Declaration} is transient, so it has no dead-letter topic");

    /// <summary>For a full redrive from a topic, which stores its position in a group of its own.</summary>
    private Task<RedriveStep> FromLogAsync(
        CallContext call, ICallerSession session, QueueImage group, RedriveStepRequest request, RedriveCursor? cursor)
    {
        if (cursor is QueueCursor)
            throw RedriveCursor.Foreign();
        string id = Redriver.IdOf(group.Name);
        if (!request.DryRun)
            Require(call, AclOperation.Write, Resource.TransactionalId(id));
        Require(call, request.DryRun ? AclOperation.Describe : AclOperation.Read, Resource.Group(id));
        if (request.TargetTopic is null)
            Require(call, AclOperation.Describe, Resource.Group(group.Name));
        return ResolveAsync(call, session, group, request.DeadLetterTopic, request.TargetTopic, request.DryRun);
    }

    private async Task<RedriveStep> ResolveAsync(
        CallContext call, ICallerSession session, QueueImage group, string? source, string? target, bool isDryRun)
    {
        if (source is null)
            Require(call, AclOperation.DescribeConfigs, Resource.Group(group.Name));
        source ??= group.WaitingLetters;
        if (string.IsNullOrEmpty(source))
        {
            throw new AdminException(
                ErrorCode.InvalidConfig,
                $"it has no {ShareConfigTable.DeadLetterTopic}; name the topic to redrive from");
        }

        if (source == target)
            throw Invalid("the target is the dead-letter topic itself");
        Destination from = (await session.ResolveAsync(source, AclOperation.Read)).OrThrow();
        AclOperation operation = isDryRun ? AclOperation.Describe : AclOperation.Write;
        Destination? to = target is null ? null : (await session.ResolveAsync(target, operation)).OrThrow();
        return new(call, session, group.Name, from, to, isDryRun);
    }

    /// <summary>As a consumer of the source, and a producer to the target.</summary>
    private void AuthorizeReceiver(CallContext call, QueueImage holder, Destination source, Destination target)
    {
        if (holder.Kind.IsInMemory)
            names.RequireRead(call, holder);
        else
            Require(call, AclOperation.Read, targets.ResourceOf(source, AclResourceType.Group));
        Require(call, AclOperation.Read, targets.ResourceOf(source));
        Require(call, AclOperation.Write, targets.ResourceOf(target));
    }

    private void Require(CallContext call, AclOperation operation, Resource resource) =>
        AdminException.ThrowIfFailed(authorizer.Denial(call, operation, resource));
}
