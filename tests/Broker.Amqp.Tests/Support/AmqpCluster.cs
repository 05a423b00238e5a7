using Amqp;
using Broker.Client;
using Broker.Server.Configuration;
using Broker.Testing;

namespace Broker.Amqp.Tests.Support;

/// <summary>Real brokers with AMQP listeners, which create topics on first use.</summary>
public sealed class AmqpCluster : IAsyncLifetime
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public int Size { get; init; } = 3;

    public ResourceLimits? Limits { get; init; }

    public Dictionary<string, string> Settings { get; } = new()
    {
        ["amqp.bind"] = "127.0.0.1:0",
        ["auto.create.topics.enable"] = "true",
        ["log.retention.check.interval.ms"] = "200",
    };

    public TestCluster Brokers { get; private set; } = null!;

    public BrokerClient Client { get; private set; } = null!;

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = new CancellationTokenSource(Limit);
        while (!await condition())
            await Task.Delay(20, deadline.Token);
    }

    public async ValueTask InitializeAsync()
    {
        Brokers = await TestCluster.StartAsync(new TestClusterOptions
        {
            Brokers = Size,
            Settings = Settings,
            ConfigureEnvironment = (_, environment) => environment with { Limits = Limits ?? environment.Limits },
        });
        Client = await Brokers.ConnectAsync();
    }

    public int PortOf(int broker) => Brokers[broker].AmqpUrl.Port;

    public async Task<Session> ConnectAsync(int broker = 1, string container = "app") => new(
        await Connection.Factory.CreateAsync(
            new($"amqp://127.0.0.1:{PortOf(broker)}"), new global::Amqp.Framing.Open { ContainerId = container }));

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Brokers.DisposeAsync();
    }
}
