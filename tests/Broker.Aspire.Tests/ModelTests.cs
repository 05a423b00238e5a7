using Broker.Aspire.Hosting;
using Xunit;

namespace Broker.Aspire.Tests;

public sealed class ModelTests
{
    [Fact]
    public void A_cluster_is_three_processes_on_consecutive_ports()
    {
        using var builder = TestAppHost.Create();
        BrokerClusterResource cluster = builder.AddBroker("events", port: 9092).Resource;

        Assert.Equal(["events-1", "events-2", "events-3"], cluster.Brokers.Select(broker => broker.Name));
        Assert.Equal(cluster.Brokers, builder.Resources.OfType<ExecutableResource>());
        Assert.Equal(
            "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094", cluster.ConnectionStringExpression.ValueExpression);
    }

    [Fact]
    public void Publishing_replaces_the_brokers_with_a_parameter()
    {
        using var builder = TestAppHost.Create("--operation", "publish");
        var cluster = builder.AddBroker("events").WithTopic("orders").WithSetting("num.partitions", "2");

        Assert.Empty(builder.Resources.OfType<ExecutableResource>());
        Assert.Equal("{mq-url.value}", cluster.AddAmqp("mq").Resource.ConnectionStringExpression.ValueExpression);
        Assert.Equal("{events-bootstrap-servers.value}", cluster.Resource.ConnectionStringExpression.ValueExpression);
    }

    [Fact]
    public void Conflicting_declarations_are_refused()
    {
        using var builder = TestAppHost.Create();
        var cluster = builder.AddBroker("events").WithTopic("orders").WithQueue("emails");

        Assert.Throws<ArgumentException>("name", () => cluster.WithQueue("orders"));
        Assert.Throws<ArgumentException>("name", () => cluster.WithTopic("emails"));
        Assert.Throws<ArgumentException>("key", () => cluster.WithSetting("data.dir", "data"));
        Assert.Throws<ArgumentOutOfRangeException>("port", () => builder.AddBroker("other", 65534));
    }
}
