using Aspire.Hosting.ApplicationModel;
using Broker.Client;
using Broker.Client.Queues;

namespace Broker.Aspire.Hosting;

/// <summary>
/// A development cluster. It is running and healthy once its declared topics and queues exist, for as long as a
/// majority of its brokers is ready.
/// </summary>
public sealed class BrokerClusterResource : Resource, IResourceWithConnectionString
{
    internal BrokerClusterResource(string name, IReadOnlyList<BrokerResource> brokers, ReferenceExpression servers)
        : base(name)
    {
        Brokers = brokers;
        ConnectionStringExpression = servers;
    }

    /// <summary>The brokers in the order of their ids. Empty when the app host publishes.</summary>
    public IReadOnlyList<BrokerResource> Brokers { get; }

    /// <summary>The bootstrap servers, as a comma-separated list of <c>host:port</c>.</summary>
    public ReferenceExpression ConnectionStringExpression { get; }

    /// <summary>The resources that share its state.</summary>
    internal List<IResource> Children { get; } = [];

    internal Dictionary<string, TopicSettings> Topics { get; } = [];

    internal Dictionary<string, QueueSettings> Queues { get; } = [];

    /// <summary>Null for data that lasts one run.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>The settings that all brokers share. The defaults make groups start quickly on a small disk.</summary>
    internal Dictionary<string, string> Settings { get; } = new()
    {
        ["http.api.enable"] = "true",
        ["offsets.topic.num.partitions"] = "3",
        ["transaction.state.log.num.partitions"] = "3",
        ["group.initial.rebalance.delay.ms"] = "0",
        ["group.consumer.heartbeat.interval.ms"] = "500",
        ["disk.reserve.bytes"] = "0",
    };
}
