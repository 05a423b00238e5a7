using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Setup.RabbitMq;

/// <summary>The queues that another protocol has created, so that they have no declared name.</summary>
internal sealed class NativeQueues
{
    private readonly HashSet<(string Host, string Name)> _declared = [];
    private readonly HashSet<string> _topics = [];

    public static async Task<NativeQueues> ReadAsync(ClusterState cluster)
    {
        Dictionary<string, TopicState> topics = await cluster.TopicsAsync();
        NativeQueues found = new();
        found._topics.UnionWith(topics.Keys.Where(name => topics[name].Configs.IsQueue));
        foreach (QueueDefinition queue in (await cluster.TopologyAsync()).Queues)
        {
            found._declared.Add((queue.VirtualHost, queue.Name));
            found._topics.Remove(queue.Topic ?? "");
        }

        return found;
    }

    public bool Contains(string host, string queue) =>
        !_declared.Contains((host, queue)) && _topics.Contains(TopologyNames.PrefixOf(host) + queue);
}
