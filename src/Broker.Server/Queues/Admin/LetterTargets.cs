using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Finds the queue or topic in which the letters of a dead-letter exchange wait. Thread-safe.</summary>
internal sealed class LetterTargets(IClusterView cluster, QueueNames names, Authorizer authorizer)
{
    private const int MaxSuggested = 10;

    /// <summary>Null if the queue's dead letters go to a dead-letter topic, or nowhere.</summary>
    /// <param name="name">The caller's choice, which is needed if the exchange has several targets.</param>
    public async Task<Destination?> FindAsync(CallContext call, QueueImage queue, string? name)
    {
        (ClusterImage image, QueueRules rules, string host) = (cluster.Image, queue.Rules, queue.Address!.VirtualHost);
        if (queue.Kind.RoutesWhenDue || (name is null ? !rules.UsesDeadLetterExchange : name == rules.DeadLetterTopic))
            return null;
        if (name is null)
            return OnlyTargetOf(call, image, queue);

        // A policy may have removed the exchange since.
        QueueImage? named = names.Visible(call, image.FindQueue(host, name))
            ?? names.Visible(call, await names.ResolveAsync(call, new(name, MayBeTopic: true)));
        if (FindVisible(call, named?.Id ?? image.FindTopic(name)?.Id ?? TopicId.Empty) is not { } target)
            return null;
        if (named?.Declaration is { } declared)
            return declared.VirtualHost == host ? target : throw Invalid($"'{name}' is in another virtual host");

        // Any other topic or queue may have been the group's dead-letter topic before.
        return rules.DeadLetterExchange is not null && (!target.Kind.OwnsRecords || IsTarget(queue, target.Id))
            ? target
            : null;
    }

    /// <summary>Whether the queue's dead-letter exchange can route to a topic or queue.</summary>
    public bool IsTarget(QueueImage? queue, TopicId? id) => queue?.Rules.DeadLetterExchange is { } exchange
        && Routes.TargetsOf(cluster.Image, queue.Address!.VirtualHost, exchange).Any(each => each == id);

    public Destination? Find(TopicId id) => cluster.Image.FindTopic(id) is { } topic
        ? Destination.Of(cluster.Image, topic)
        : cluster.Image.FindQueue(id) is { } queue ? Destination.Of(queue)
        : null;

    public Destination? FindVisible(in CallContext call, TopicId id) =>
        Find(id) is { } found && authorizer.Allows(call, AclOperation.Describe, ResourceOf(found)) ? found : null;

    public Resource ResourceOf(Destination target, AclResourceType type = AclResourceType.Topic) =>
        cluster.Image.FindQueue(target.Id)?.Declaration is { } queue
            ? TopologyAccess.ResourceOf(queue, type)
            : new(type, target.Name);

    /// <summary>A dead letter names its queue but not its virtual host, and several hosts can bind one topic.</summary>
    public void RequireUnambiguous(QueueDeclaration queue, Destination target)
    {
        ClusterImage image = cluster.Image;
        IEnumerable<string> others = image.Topology.Hosts.Keys.Where(host => host != queue.VirtualHost);
        if (others.Any(host => IsTarget(image.FindQueue(host, queue.Name), target.Id)))
            throw Invalid($"a queue of the same name in another virtual host also dead-letters to '{target.Name}'");
    }

    private static AdminException Invalid(string message) => new(ErrorCode.InvalidConfig, message);

    // Several targets can have a copy of one letter, so taking from all of them would duplicate it.
    private Destination OnlyTargetOf(CallContext call, ClusterImage image, QueueImage queue)
    {
        string exchange = queue.Rules.DeadLetterExchange!;
        Routes routes = new(image, queue.Address!.VirtualHost, exchange, queue.Rules.DeadLetterRoutingKey, new());
        Destination[] targets = [.. routes.Targets.Where(id => id != queue.Id).Select(Find).OfType<Destination>()];
        if (targets is [var only] && IsVisible(only))
            return only;
        string[] shown = [.. targets.Where(IsVisible).Select(NameOf).Order(StringComparer.Ordinal).Take(MaxSuggested)];
        throw Invalid(shown is []
            ? $"its dead-letter exchange '{exchange}' routes to no other queue; name the one to redrive from"
            : $"its dead-letter exchange '{exchange}' routes to '{string.Join("', '", shown)}'; name the one to "
                + "redrive from (--from-topic)");

        bool IsVisible(Destination target) => FindVisible(call, target.Id) is not null;

        string NameOf(Destination target) => image.FindQueue(target.Id)?.Declaration?.Name ?? target.Name;
    }
}
