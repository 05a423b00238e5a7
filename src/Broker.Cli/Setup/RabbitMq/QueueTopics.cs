using Broker.Cli.Setup.Exchanges;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Setup.RabbitMq;

/// <summary>Finds the topic that an ACL must name for a queue. The broker picks an alias if a name is taken.</summary>
internal sealed class QueueTopics
{
    private readonly Dictionary<(string Host, string Name), string?> _existing = [];
    private readonly HashSet<string> _nativeQueues = [];
    private readonly HashSet<string> _taken = [];

    /// <summary>The cluster's virtual hosts.</summary>
    public string[] Hosts { get; private init; } = [];

    public static async Task<QueueTopics> ReadAsync(ClusterState cluster)
    {
        TopologyDefinitions topology = await cluster.TopologyAsync();
        Dictionary<string, TopicState> topics = await cluster.TopicsAsync();
        QueueTopics found = new() { Hosts = [.. topology.VirtualHosts.Select(host => host.Name)] };
        found._nativeQueues.UnionWith(topics.Keys.Where(name => topics[name].Configs.IsQueue));
        foreach (QueueDefinition queue in topology.Queues)
        {
            found._existing[(queue.VirtualHost, queue.Name)] = queue.Topic;
            found._nativeQueues.Remove(queue.Topic ?? "");
        }

        found._taken.UnionWith(topics.Keys.Select(Fold));
        found._taken.UnionWith((await cluster.Client.Groups.ListAsync(cluster.Token)).Groups.Select(at => Fold(at.Id)));
        found._taken.UnionWith(cluster.Declared(ResourceKinds.DeclaredQueues).Values
            .CountBy(queue => Fold(Preferred(DeclarationKind.HostOf(queue), queue[DeclarationKind.Name]!)))
            .Where(each => each.Value > 1).Select(each => each.Key));
        return found;
    }

    /// <summary>Whether another protocol has created the queue, so that it has no declared name.</summary>
    public bool IsNative(string host, string queue) =>
        !_existing.ContainsKey((host, queue)) && _nativeQueues.Contains(TopologyNames.PrefixOf(host) + queue);

    /// <summary>Null if that is unknown until the queue exists.</summary>
    public string? Find(string host, string queue)
    {
        string topic = Preferred(host, queue);
        return _existing.GetValueOrDefault((host, queue))
            ?? (_nativeQueues.Contains(topic) || !_taken.Contains(Fold(topic)) ? topic : null);
    }

    private static string Preferred(string host, string queue) => TopologyNames.TopicsFor(host, queue).First();

    private static string Fold(string topic) => topic.Replace('.', '_');
}
