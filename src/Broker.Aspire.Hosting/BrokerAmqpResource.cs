using Aspire.Hosting.ApplicationModel;

namespace Broker.Aspire.Hosting;

/// <summary>A cluster's address for RabbitMQ and AMQP 1.0 clients. It has the state of its cluster.</summary>
public sealed class BrokerAmqpResource
    : Resource, IResourceWithConnectionString, IResourceWithParent<BrokerClusterResource>
{
    internal BrokerAmqpResource(string name, BrokerClusterResource parent, ReferenceExpression url)
        : base(name) => (Parent, ConnectionStringExpression) = (parent, url);

    /// <summary>The cluster.</summary>
    public BrokerClusterResource Parent { get; }

    /// <summary>An <c>amqp://</c> URL.</summary>
    public ReferenceExpression ConnectionStringExpression { get; }
}
