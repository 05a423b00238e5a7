using System.Collections.Concurrent;
using Amqp;
using Broker.Client;
using Broker.Server.Network;
using Broker.Testing;

namespace Broker.Amqp.Tests.Support;

/// <summary>Three real brokers with AMQP listeners, which create topics on first use.</summary>
public sealed class AmqpCluster : IAsyncLifetime
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<int, int> _ports = [];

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
            Brokers = 3,
            Settings =
            {
                ["amqp.bind"] = "127.0.0.1:0",
                ["auto.create.topics.enable"] = "true",
                ["log.retention.check.interval.ms"] = "200",
            },
            ConfigureEnvironment = (broker, environment) => environment.WithAmqp() with
            {
                Listen = options =>
                {
                    IClientListener listener = environment.Listen(options);
                    if (options.Name == "amqp")
                        _ports[broker] = listener.BoundAddress.Port;
                    return listener;
                },
            },
        });
        Client = await Brokers.ConnectAsync();
    }

    public int PortOf(int broker) => _ports[broker];

    public async Task<Session> ConnectAsync(int broker = 1, string container = "app") => new(
        await Connection.Factory.CreateAsync(
            new($"amqp://127.0.0.1:{PortOf(broker)}"), new global::Amqp.Framing.Open { ContainerId = container }));

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Brokers.DisposeAsync();
    }
}
