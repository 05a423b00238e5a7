using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

/// <summary>Three broker processes that serve every protocol.</summary>
public sealed class ConformanceCluster : IAsyncLifetime
{
    private readonly int[] _ports = FreePorts.Take(3);

    internal ProcessCluster Brokers { get; private set; } = null!;

    internal BrokerClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Brokers = await ProcessCluster.StartAsync(configure: settings =>
        {
            settings["amqp.bind"] = $"127.0.0.1:{_ports[(int)settings["broker.id"]! - 1]}";
            settings["http.api.enable"] = true;
            settings["group.share.heartbeat.interval.ms"] = 200;
        });
        Client = await BrokerClient.ConnectAsync(ClientOptions.For(Brokers.Bootstrap), IWorker.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Brokers.DisposeAsync();
        Assert.All(Brokers.Brokers, broker => Assert.DoesNotMatch("Failed to serve|call failed", broker.Printed));
    }

    internal string AmqpUrl(int broker) => $"amqp://127.0.0.1:{_ports[broker - 1]}";
}
