using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;

namespace Broker.Server.Exchanges.Services;

/// <summary>
/// Maps RabbitMQ's configure, write and read permissions to ACLs. Each check throws a <see cref="ReplyException"/>.
/// Thread-safe.
/// </summary>
internal sealed class TopologyAccess(Authorizer authorizer)
{
    public bool IsEnabled => authorizer.IsEnabled;

    public static Resource ResourceOf(string host, string exchange) =>
        Resource.Exchange(TopologyNames.PrefixOf(host) + exchange) with { Declared = (host, exchange) };

    /// <summary>The topic or group of a queue that need not exist. A native one has only its topic's name.</summary>
    public static Resource ResourceOf(QueueDeclaration queue, AclResourceType type = AclResourceType.Topic) =>
        new(type, queue.Topic)
        {
            Declared = queue.Kind.IsDeclared ? (queue.VirtualHost, DelayQueues.TopicStemOf(queue)) : default,
        };

    public static CallContext AuthorOf(PolicyDeclaration policy) => DeadLetterOwner.Decode(policy.Creator);

    /// <summary>Stands for a queue that does not exist, so that a denial does not reveal that.</summary>
    public static QueueDeclaration Absent(string host, string name) =>
        new(host, name) { Topic = TopologyNames.TopicsFor(host, name).First() };

    public bool OwnsExchange(in CallContext call, string host, string name) =>
        authorizer.IsEnabled && authorizer.Allows(call, AclOperation.Delete, ResourceOf(host, name));

    /// <summary>
    /// Whether a new queue must take an alias, because its topic would have a name that ACLs give to other users, who
    /// may yet create that topic.
    /// </summary>
    public bool NeedsAlias(in CallContext call, QueueDeclaration queue) =>
        queue.Topic == TopologyNames.PrefixOf(queue.VirtualHost) + queue.Name
        && !authorizer.Allows(call, AclOperation.Create, Resource.Topic(queue.Topic))
        && !authorizer.Allows(call, AclOperation.Create, Resource.Cluster)
        && authorizer.IsAssignedOutside(queue.VirtualHost, queue.Topic);

    /// <summary>Whether the caller has a permission on any name in a virtual host.</summary>
    public bool MayEnter(in CallContext call, string host) => host == TopologyNames.DefaultHost
        || AllowsAny(call, AclOperation.Describe, host) || AllowsAny(call, AclOperation.Create, host)
        || authorizer.Allows(call, AclOperation.Create, Resource.Cluster);

    /// <summary>Whether the caller may change, read and write everything in a virtual host.</summary>
    public bool OwnsHost(in CallContext call, string host)
    {
        (Resource topics, Resource exchanges) = (Resource.Topic(TopologyNames.PrefixOf(host)), ResourceOf(host, ""));
        foreach (AclOperation operation in (AclOperation[])[AclOperation.Read, AclOperation.Write, AclOperation.Delete])
        {
            if (!authorizer.AllowsAll(call, operation, topics) || !authorizer.AllowsAll(call, operation, exchanges))
                return false;
        }

        return authorizer.AllowsAll(call, AclOperation.AlterConfigs, topics);
    }

    /// <summary>Owning a virtual host does not let a policy change a queue or exchange that an ACL denies.</summary>
    public void RequireNoDenial(in CallContext call, ClusterImage image, PoliciesApplied change)
    {
        if (IsDenied(call, image.Topology.Find(change)!))
            Require(call, AclOperation.Alter, Resource.Cluster);
    }

    /// <summary>The same rule, for the queues and exchanges that are declared or denied later.</summary>
    public bool MayApply(PolicyDeclaration policy, TopologyRecord resource) =>
        !authorizer.IsEnabled || policy is { IsOperator: true } or { Creator: "" }
        || (AuthorOf(policy) is var author && author.Principal == Principal.Anonymous)
        || authorizer.Allows(author, AclOperation.Alter, Resource.Cluster) || !IsDenied(author, resource);

    public void RequireExchange(in CallContext call, AclOperation operation, string host, string name)
    {
        if (authorizer.IsEnabled && Denial(call, operation, ResourceOf(host, name)) is { } denial)
            throw Refuse(call, operation, TopologyNames.OfExchange(host, name), denial);
    }

    /// <summary>For Read on a replicated queue, it checks the share group too.</summary>
    public void RequireQueue(in CallContext call, AclOperation operation, QueueDeclaration queue)
    {
        if (!authorizer.IsEnabled || IsGranted(call, operation, queue))
            return;
        (ErrorCode, string?)? denial = Denial(call, operation, ResourceOf(queue));
        if (operation == AclOperation.Read && !queue.Kind.IsInMemory && !queue.Id.IsEmpty)
            denial ??= Denial(call, operation, ResourceOf(queue, AclResourceType.Group));
        if (denial is { } found)
            throw Refuse(call, operation, $"{queue}", found);
    }

    /// <summary>What <see cref="RequireQueue"/> decides for Read on a transient queue, without auditing.</summary>
    public bool MayReadTransient(in CallContext call, QueueDeclaration queue) =>
        authorizer.Allows(call, AclOperation.Read, ResourceOf(queue)) || IsGranted(call, AclOperation.Read, queue);

    /// <summary>A policy outlasts its author's permissions, but its dead letters do not pass a later denial.</summary>
    public void RequireNoDenial(in CallContext author, QueueImage source)
    {
        QueueDeclaration queue = source.Declaration!;
        if (authorizer.Allows(author, AclOperation.Alter, Resource.Cluster))
            return;
        if (authorizer.HasDenyAcl(author, AclOperation.Read, ResourceOf(queue)))
            RequireQueue(author, AclOperation.Read, queue);
        if (source.DeadLetterExchange is [_, ..] exchange
            && authorizer.HasDenyAcl(author, AclOperation.Write, ResourceOf(queue.VirtualHost, exchange)))
        {
            RequireExchange(author, AclOperation.Write, queue.VirtualHost, exchange);
        }
    }

    /// <summary>A dead-letter exchange reads the queue, and publishes on the caller's behalf.</summary>
    public void RequireDeadLetters(in CallContext call, ClusterImage image, QueueImage source)
    {
        // The author of a policy was authorized for the whole virtual host. A delay queue belongs to its exchange.
        if (source.Declaration is not { VirtualHost: var host, DeadLetterPolicy: null } queue
            || source.DeadLetterExchange is not { } exchange || source.Kind.RoutesWhenDue)
        {
            return;
        }

        RequireQueue(call, AclOperation.Read, queue);
        if (exchange != "")
            RequireExchange(call, AclOperation.Write, host, exchange);
        else if (source.Rules.DeadLetterRoutingKey is { } key)
            RequireQueue(call, AclOperation.Write, image.FindQueue(host, key)?.Address ?? Absent(host, key));
    }

    public void Require(in CallContext call, AclOperation operation, Resource resource)
    {
        if (authorizer.Denial(call, operation, resource) is { } denial)
            throw ReplyException.Of(denial);
    }

    /// <summary>A binding was authorized when it was made, but the default exchange reaches any queue.</summary>
    public void RequireTargets(in CallContext call, string host, RouteTarget[] targets)
    {
        foreach (RouteTarget target in authorizer.IsEnabled ? targets : [])
        {
            if (target is { IsByName: true, Queue: { } queue })
                RequireQueue(call, AclOperation.Write, queue);
            else if (target.IsByName && Denial(call, AclOperation.Write, Resource.Topic(target.Topic!.Name)) is { } no)
                throw Refuse(call, AclOperation.Write, TopologyNames.OfQueue(host, NameOf(target.Topic.Name)), no);
        }

        string NameOf(string topic) =>
            GeneratedTopics.IsTemporary(topic) ? topic : topic[TopologyNames.PrefixOf(host).Length..];
    }

    private static ReplyException Refuse(
        in CallContext call, AclOperation operation, string subject, (ErrorCode Code, string? Message) denial)
    {
        string kind = operation switch { AclOperation.Read => "read", AclOperation.Write => "write", _ => "configure" };
        return ReplyException.Of(
            denial.Code, $"{kind} access to {subject} refused for user '{call.Principal.Name}'. {denial.Message}");
    }

    // A denial of Alter only keeps a team from lifting its protections.
    private bool IsDenied(CallContext call, TopologyRecord record)
    {
        AclOperation[] used = [AclOperation.Read, AclOperation.Write, AclOperation.Delete, AclOperation.AlterConfigs];
        Resource[] resources = record switch
        {
            QueueDeclaration queue => [ResourceOf(queue), ResourceOf(queue, AclResourceType.Group)],
            ExchangeDeclaration exchange => [ResourceOf(exchange.VirtualHost, exchange.Name)],
            _ => [],
        };
        return resources.Any(resource => used.Any(operation => authorizer.HasDenyAcl(call, operation, resource)));
    }

    /// <summary>
    /// No ACL can foresee a generated name. The creator may do anything with such a queue, and a user who was given
    /// its random name may reply to it. Both must be allowed to read or write something else in its virtual host.
    /// </summary>
    private bool IsGranted(in CallContext call, AclOperation operation, QueueDeclaration queue) =>
        queue.Name.StartsWith(TopologyNames.GeneratedPrefix, StringComparison.Ordinal)
        && (queue.Id.IsEmpty || (queue.Kind.IsInMemory && (operation is AclOperation.Write or AclOperation.Describe
            || (queue.Principal ?? $"{Principal.Anonymous}") == $"{call.Principal}")))
        && (AllowsAny(call, AclOperation.Read, queue.VirtualHost)
            || AllowsAny(call, AclOperation.Write, queue.VirtualHost));

    private bool AllowsAny(in CallContext call, AclOperation operation, string host) =>
        authorizer.AllowsAny(
            call, operation, Resource.Topic(TopologyNames.PrefixOf(host)) with { Declared = (host, "") })
        || authorizer.AllowsAny(call, operation, ResourceOf(host, ""));

    // As for topics, Create or Delete on the cluster covers every name. Any permission allows a passive declaration.
    private (ErrorCode, string?)? Denial(in CallContext call, AclOperation operation, Resource resource) =>
        (operation is AclOperation.Create or AclOperation.Delete
            && authorizer.Allows(call, operation, Resource.Cluster))
        || (operation == AclOperation.Describe && authorizer.Allows(call, AclOperation.Create, resource))
            ? null
            : authorizer.Denial(call, operation, resource);
}
