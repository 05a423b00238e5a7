using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Admin;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.Transient;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Resolves the name of a queue in either store. The id of a replicated queue is the name of its topic and share
/// group. A transient queue has neither: its id is the name that ACLs use for it or, if a topic, a share group or
/// another queue has that name, its <see cref="TransientIds">exact id</see>. A declaration that is hidden from the
/// caller does not exist here. Thread-safe.
/// </summary>
internal sealed class QueueNames(IClusterView cluster, ShareSubscriptions groups, Authorizer authorizer)
{
    private const int MaxSuggested = 10;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);

    public static string IdOf(QueueDeclaration queue, bool isNameTaken) =>
        queue.IsTransient && isNameTaken ? TransientIds.Of(queue.Id) : queue.Topic;

    public async Task<QueueName> DescribeAsync(CallContext call, QueueNameRequest request)
    {
        await cluster.BarrierAsync(CatchUpTimeout, call.Cancellation);
        FoundQueue found = await ResolveAsync(call, request);
        if (found.Transient is { } queue)
            return (found with { Id = await IdOfAsync(call, queue) }).ToName();
        if (found.Declaration is not null || cluster.Image.FindTopic(found.Id) is not null)
            return found.ToName();

        // Guessing the virtual host could purge or delete the wrong queue, so the others are only suggested.
        ExchangeTopology topology = cluster.Image.Topology;
        string[] others =
            [.. topology.Hosts.Keys.Where(host => Visible(call, topology.FindDeclared(host, found.Id)) is not null)];
        return others is [] || await IsShareGroupAsync(call, found.Id)
            ? found.ToName()
            : found.ToName() with { OtherVirtualHosts = [.. others.Order(StringComparer.Ordinal).Take(MaxSuggested)] };
    }

    /// <summary>Also finds a queue that has just been created, or given more partitions, on another broker.</summary>
    public async Task<FoundQueue> FindAsync(CallContext call, string name)
    {
        if (FindExact(call, name) is null)
            await cluster.BarrierAsync(CatchUpTimeout, call.Cancellation);
        return await ResolveAsync(call, new(name));
    }

    /// <summary>Uses this broker's metadata as it is. Any name of a transient queue resolves to that queue.</summary>
    /// <exception cref="AdminException">The queue is not found, or a coordinator is unavailable.</exception>
    public async Task<FoundQueue> ResolveAsync(CallContext call, QueueNameRequest request)
    {
        (ClusterImage image, string name) = (cluster.Image, request.Name);
        if (request.VirtualHost is { } host)
        {
            return Visible(call, image.FindDeclaration(host, name)) is { } declared
                ? new(IdOf(declared, isNameTaken: true), declared.IsNative ? null : declared)
                : throw NotFound($"No {TopologyNames.OfQueue(host, name)} exists that this user may describe.");
        }

        if (FindExact(call, name) is { } exact)
            return new(name, exact);
        if (TransientIds.Parse(name) is not null)
            throw NotFound("The transient queue has ended. Find its successor with `broker queue list`.");
        if (image.FindTopic(name) is { } topic
            && (request.MayBeTopic || topic.Settings.IsQueue || DeadLetterTopics.IsDefaultName(name)))
        {
            return new(name, Visible(call, image.Topology.FindQueue(topic.Id)));
        }

        // A share group keeps its name, whatever is declared, unless the caller needs a topic.
        QueueDeclaration? queue = Visible(call, image.Topology.FindDeclared(TopologyNames.DefaultHost, name))
            ?? (TransientsNamed(call, name) is [var only] ? only : null);
        return queue is null || (!request.MayBeTopic && await IsShareGroupAsync(call, name))
            ? new(name, null)
            : new(queue.IsTransient ? name : queue.Topic, queue);
    }

    /// <summary>The id under which the queue is listed.</summary>
    public async Task<string> IdOfAsync(CallContext call, QueueDeclaration queue)
    {
        try
        {
            return IdOf(
                queue,
                IsNameTaken(queue, TransientsNamed(call, queue.Topic)) || await IsShareGroupAsync(call, queue.Topic));
        }
        catch (AdminException)
        {
            return TransientIds.Of(queue.Id);
        }
    }

    /// <summary>Whether the metadata has another use for a transient queue's name.</summary>
    /// <param name="namesakes">The transient queues with the same name in ACLs, including this one.</param>
    public bool IsNameTaken(QueueDeclaration queue, IEnumerable<QueueDeclaration> namesakes) =>
        namesakes.Skip(1).Any() || cluster.Image.FindTopic(queue.Topic) is not null
        || (cluster.Image.Topology.FindDeclared(TopologyNames.DefaultHost, queue.Topic) ?? queue).Id != queue.Id;

    public IEnumerable<QueueDeclaration> Transients(CallContext call) =>
        cluster.Image.Topology.Queues.Where(each => each.IsTransient && Visible(call, each) is not null);

    public QueueDeclaration? Visible(in CallContext call, QueueDeclaration? queue) =>
        queue is not null && DefinitionListing.Sees(authorizer, call, queue) && !LostQueues.Contains(cluster, queue.Id)
            ? queue
            : null;

    /// <summary>Whether the caller may see a transient queue's messages, without auditing a denial.</summary>
    public bool MayRead(in CallContext call, QueueDeclaration queue) =>
        new TopologyAccess(authorizer).MayReadTransient(call, queue) && !IsExclusiveToOther(call, queue);

    /// <summary>Authorizes a peek, purge or trace of a transient queue as a consumer of it is authorized.</summary>
    public void RequireRead(in CallContext call, QueueDeclaration queue)
    {
        try
        {
            new TopologyAccess(authorizer).RequireQueue(call, AclOperation.Read, queue);
        }
        catch (ReplyException denial)
        {
            throw new AdminException(ErrorCode.TopicAuthorizationFailed, denial.Message);
        }

        if (IsExclusiveToOther(call, queue))
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Cluster));
    }

    private static AdminException NotFound(string message) => new(ErrorCode.UnknownTopicOrPartition, message);

    /// <summary>No other client can consume an exclusive queue, so only its creator and operators read it.</summary>
    private bool IsExclusiveToOther(in CallContext call, QueueDeclaration queue) =>
        queue.IsExclusive && (queue.Principal ?? $"{Principal.Anonymous}") != $"{call.Principal}"
        && !authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);

    private QueueDeclaration? FindExact(in CallContext call, string name) =>
        TransientIds.Parse(name) is { } id && cluster.Image.Topology.FindQueue(id) is { IsTransient: true } queue
            ? Visible(call, queue)
            : null;

    private QueueDeclaration[] TransientsNamed(CallContext call, string name) =>
        [.. cluster.Image.Topology.TransientsNamed(name).Where(each => Visible(call, each) is not null)];

    /// <summary>False for a group that is hidden from the caller, as it is in a list.</summary>
    private async Task<bool> IsShareGroupAsync(CallContext call, string name)
    {
        // Without that topic, no group has existed yet.
        if (cluster.Image.FindTopic(InternalTopics.ConsumerOffsets) is null
            || !(authorizer.Allows(call, AclOperation.Describe, Resource.Group(name))
                || authorizer.Allows(call, AclOperation.Describe, Resource.Cluster)))
        {
            return false;
        }

        RouteError? error = (await groups.FindAsync(call with { IsAuthorized = true }, name)).Error;
        return error is null || (error.Code is ErrorCode.GroupIdNotFound or ErrorCode.InvalidGroupId
            ? false
            : throw new AdminException(
                error.Code, $"A share group may have the name '{name}'; give the virtual host. {error.Message}"));
    }
}

/// <param name="Declaration">Null unless it was declared in a virtual host.</param>
internal sealed record FoundQueue(string Id, QueueDeclaration? Declaration)
{
    public QueueDeclaration? Transient => Declaration is { IsTransient: true } ? Declaration : null;

    public QueueName ToName() => new(Id)
    {
        Name = Declaration?.Name,
        VirtualHost = Declaration?.VirtualHost,
        Owner = Transient?.Owner.Value,
    };
}
