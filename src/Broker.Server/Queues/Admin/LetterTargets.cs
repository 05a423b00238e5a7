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
    public async Task<Destination?> FindAsync(CallContext call, QueueDeclaration queue, string? name)
    {
        ClusterImage image = cluster.Image;
        QueueRules rules = RuleResolver.For(image, queue).Resolve();
        if (queue.HoldsDelays || (name is null ? !rules.UsesDeadLetterExchange : name == rules.DeadLetterTopic))
            return null;
        if (name is null)
            return OnlyTargetOf(call, image, queue, rules);

        // A policy may have removed the exchange since.
        QueueDeclaration? declared = names.Visible(call, image.FindDeclaration(queue.VirtualHost, name));
        declared ??= (await names.ResolveAsync(call, new(name) { MayBeTopic = true })).Declaration;
        Destination? target = FindVisible(call, declared?.Id ?? image.FindTopic(name)?.Id ?? TopicId.Empty);

        // Any other topic or queue may have been the group's dead-letter topic before.
        if (target is null || !(declared is { IsNative: false } || (rules.DeadLetterExchange is { } exchange
            && (!target.IsQueue || Routes.TargetsOf(image, queue.VirtualHost, exchange).Contains(target.Id)))))
        {
            return null;
        }

        return declared is { IsNative: false } && declared.VirtualHost != queue.VirtualHost
            ? throw Invalid($"'{name}' is in another virtual host")
            : target;
    }

    public Destination? Find(TopicId id) => cluster.Image.FindTopic(id) is { } topic
        ? new(topic.Name, id, topic.Partitions.Count, topic.Settings.IsQueue)
        : cluster.Image.Topology.FindQueue(id) is { IsTransient: true } queue
            ? new(queue.Topic, id, 1, IsQueue: true) { Owner = queue.Owner }
        : null;

    public Destination? FindVisible(in CallContext call, TopicId id) =>
        Find(id) is { } found && authorizer.Allows(call, AclOperation.Describe, ResourceOf(found)) ? found : null;

    public Resource ResourceOf(Destination target, AclResourceType type = AclResourceType.Topic) =>
        cluster.Image.Topology.FindQueue(target.Id) is { } queue
            ? TopologyAccess.ResourceOf(queue, type)
            : new(type, target.Name);

    /// <summary>A dead letter names its queue but not its virtual host, and several hosts can bind one topic.</summary>
    public void RequireUnambiguous(QueueDeclaration queue, Destination target)
    {
        ClusterImage image = cluster.Image;
        if (image.Topology.Hosts.Keys.Any(host => host != queue.VirtualHost
            && image.Topology.FindDeclared(host, queue.Name) is { } other
            && RuleResolver.For(image, other).Resolve().DeadLetterExchange is { } exchange
            && Routes.TargetsOf(image, host, exchange).Contains(target.Id)))
        {
            throw Invalid($"a queue of the same name in another virtual host also dead-letters to '{target.Name}'");
        }
    }

    private static AdminException Invalid(string message) => new(ErrorCode.InvalidConfig, message);

    // Several targets can have a copy of one letter, so taking from all of them would duplicate it.
    private Destination OnlyTargetOf(CallContext call, ClusterImage image, QueueDeclaration queue, QueueRules rules)
    {
        string exchange = rules.DeadLetterExchange!;
        Routes routes = new(image, queue.VirtualHost, exchange, rules.DeadLetterRoutingKey, new());
        Destination[] targets = [.. routes.Targets.Where(id => id != queue.Id).Select(Find).OfType<Destination>()];
        if (targets is [var only] && IsVisible(only))
            return only;
        string[] shown = [.. targets.Where(IsVisible).Select(NameOf).Order(StringComparer.Ordinal).Take(MaxSuggested)];
        throw Invalid(shown is []
            ? $"its dead-letter exchange '{exchange}' routes to no other queue; name the one to redrive from"
            : $"its dead-letter exchange '{exchange}' routes to '{string.Join("', '", shown)}'; name the one to "
                + "redrive from (--from-topic)");

        bool IsVisible(Destination target) => FindVisible(call, target.Id) is not null;

        string NameOf(Destination target) => image.Topology.FindQueue(target.Id)?.Name ?? target.Name;
    }
}
