using System.Net;
using System.Net.Sockets;
using Broker.Cli.Commands.Dev;
using Broker.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Cli.Tests.Commands.Dev;

public sealed class DevSchemaRegistryTests
{
    [Fact]
    public async Task The_registry_leaves_a_free_port_to_the_listener_that_was_given_it()
    {
        int httpPort;
        using (var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))
        {
            probe.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            httpPort = ((IPEndPoint)probe.LocalEndPoint!).Port;
        }

        var dev = new DevCluster(9092, httpPort, null, NullLoggerFactory.Instance, LogLevel.Warning);
        var registry = new DevSchemaRegistry(httpPort, dev.Uses);
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 1, ConfigureEnvironment = registry.Configure },
            TestContext.Current.CancellationToken);

        Assert.NotEqual(httpPort, cluster[1].SchemaRegistryUrl.Port);
        Assert.Equal([9092, 9093, 9094, 9192, 9193, 9194], Enumerable.Range(9000, 1000).Where(dev.Uses));
    }
}
