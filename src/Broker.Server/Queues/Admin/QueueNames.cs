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
/// Decides which queue a name means to one caller. A declaration that is hidden from the caller does not exist here.
/// The id of a transient queue is the name that ACLs use for it or, if a topic, a share group or another queue has that
/// name, its <see cref="QueueImage.ExactId"/>. Thread-safe.
/// </summary>
internal sealed class QueueNames(IClusterView cluster, ShareSubscriptions groups, Authorizer authorizer)
{
    private const int MaxSuggested = 10;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);

    public async Task<QueueName> DescribeAsync(CallContext call, QueueNameRequest request)
    {
        await cluster.BarrierAsync(CatchUpTimeout, call.Cancellation);
        QueueImage queue = await ResolveAsync(call, request);
        QueueName found = NameOf(call, queue, queue.Kind.IsInMemory ? await IdOfAsync(call, queue) : queue.Name);
        ClusterImage image = cluster.Image;
        if (found.Name is not null || image.FindTopic(found.Id) is not null)
            return found;

        // Guessing the virtual host could purge or delete the wrong queue, so the others are only suggested.
        string[] others = [.. image.Topology.Hosts.Keys.Where(at => IsVisible(call, image.FindQueue(at, found.Id)))];
        return others is [] || await IsShareGroupAsync(call, found.Id)
            ? found
            : found with { OtherVirtualHosts = [.. others.Order(StringComparer.Ordinal).Take(MaxSuggested)] };
    }

    /// <summary>Also finds a queue that has just been created, or given more partitions, on another broker.</summary>
    public async Task<QueueImage> FindAsync(CallContext call, string name)
    {
        if (FindExact(call, name) is null)
            await cluster.BarrierAsync(CatchUpTimeout, call.Cancellation);
        return await ResolveAsync(call, new(name));
    }

    /// <summary>For an operation on the topic or share group with exactly this name, which need not exist.</summary>
    /// <param name="remedy">Ends the error for a transient queue, which has neither.</param>
    public async Task<QueueImage> FindGroupAsync(CallContext call, string name, string remedy) =>
        await FindAsync(call, name) is { Kind.IsInMemory: true } transient
            ? throw new AdminException(
                ErrorCode.InvalidRequest, $"Transient {transient.Declaration} has no topic or share group; {remedy}.")
            : cluster.Image.GroupOf(name);

    /// <summary>
    /// Uses this broker's metadata as it is. A name that no queue has means a share group, which need not exist.
    /// </summary>
    /// <exception cref="AdminException">The queue is not found, or a coordinator is unavailable.</exception>
    public async Task<QueueImage> ResolveAsync(CallContext call, QueueNameRequest request)
    {
        (ClusterImage image, string name) = (cluster.Image, request.Name);
        if (request.VirtualHost is { } host)
        {
            return Visible(call, image.FindQueue(host, name))
                ?? throw NotFound($"No {TopologyNames.OfQueue(host, name)} exists that this user may describe.");
        }

        if (TransientIds.Parse(name) is not null)
        {
            return FindExact(call, name)
                ?? throw NotFound("The transient queue has ended. Find its successor with `broker queue list`.");
        }

        QueueImage group = image.GroupOf(name);
        if (group.Topic is not null || (request.MayBeTopic && image.FindTopic(name) is not null))
            return group;

        // A share group keeps its name, whatever is declared, unless the caller needs a topic.
        QueueImage? queue = Visible(call, image.FindQueue(TopologyNames.DefaultHost, name))
            ?? (TransientsNamed(call, name).ToArray() is [var only] ? only : null);
        return queue is null || (!request.MayBeTopic && await IsShareGroupAsync(call, name)) ? group : queue;
    }

    /// <summary>The id under which a transient queue is listed.</summary>
    public async Task<string> IdOfAsync(CallContext call, QueueImage transient)
    {
        if (IsNameTaken(call, transient))
            return transient.ExactId;
        Task<bool> isGroup = IsShareGroupAsync(call, transient.Name);
        return await isGroup.FailureAsync() is null && !await isGroup ? transient.Name : transient.ExactId;
    }

    /// <summary>Whether the metadata has another use for a transient queue's name.</summary>
    public bool IsNameTaken(CallContext call, QueueImage transient) =>
        TransientsNamed(call, transient.Name).Skip(1).Any() || cluster.Image.FindTopic(transient.Name) is not null
        || cluster.Image.GroupOf(transient.Name).WaitingLetters is not null
        || (cluster.Image.FindQueue(TopologyNames.DefaultHost, transient.Name) ?? transient).Id != transient.Id;

    public QueueName NameOf(in CallContext call, QueueImage queue, string id) =>
        Visible(call, queue)?.Declaration is { } declared
            ? new(id) { Name = declared.Name, VirtualHost = declared.VirtualHost, Owner = queue.Owner?.Value }
            : new(id);

    public IEnumerable<QueueImage> Transients(CallContext call) =>
        cluster.Image.DeclaredQueues.Where(each => each.Kind.IsInMemory && IsVisible(call, each));

    /// <summary>Null unless the queue is in a virtual host, and the caller may see it there.</summary>
    public QueueImage? Visible(in CallContext call, QueueImage? queue) => IsVisible(call, queue) ? queue : null;

    /// <summary>Whether the caller may see a transient queue's messages, without auditing a denial.</summary>
    public bool MayRead(in CallContext call, QueueImage transient) =>
        new TopologyAccess(authorizer).MayReadTransient(call, transient.Declaration!)
        && !IsExclusiveToOther(call, transient.Declaration!);

    /// <summary>Authorizes a peek, purge or trace of a transient queue as a consumer of it is authorized.</summary>
    public void RequireRead(in CallContext call, QueueImage transient)
    {
        try
        {
            new TopologyAccess(authorizer).RequireQueue(call, AclOperation.Read, transient.Declaration!);
        }
        catch (ReplyException denial)
        {
            throw new AdminException(ErrorCode.TopicAuthorizationFailed, denial.Message);
        }

        if (IsExclusiveToOther(call, transient.Declaration!))
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Cluster));
    }

    private static AdminException NotFound(string message) => new(ErrorCode.UnknownTopicOrPartition, message);

    private bool IsVisible(in CallContext call, QueueImage? queue) => queue?.Address is { } declared
        && DefinitionListing.Sees(authorizer, call, declared) && !LostQueues.Contains(cluster, queue.Id);

    /// <summary>No other client can consume an exclusive queue, so only its creator and operators read it.</summary>
    private bool IsExclusiveToOther(in CallContext call, QueueDeclaration queue) =>
        queue.IsExclusive && (queue.Principal ?? $"{Principal.Anonymous}") != $"{call.Principal}"
        && !authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);

    private QueueImage? FindExact(in CallContext call, string name) =>
        TransientIds.Parse(name) is { } id && cluster.Image.FindQueue(id) is { } queue && queue.Kind.IsInMemory
            ? Visible(call, queue)
            : null;

    private IEnumerable<QueueImage> TransientsNamed(CallContext call, string name) =>
        cluster.Image.TransientQueuesNamed(name).Where(each => IsVisible(call, each));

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
