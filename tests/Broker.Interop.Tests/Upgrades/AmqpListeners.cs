using System.Text.Json.Nodes;
using Broker.Interop.Tests.Cluster;
using RabbitMQ.Client;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>The AMQP listeners of three brokers. Each serves both versions of the protocol.</summary>
internal sealed class AmqpListeners
{
    private readonly int[] _ports = FreePorts.Take(3);

    public void Configure(JsonObject settings) => settings["amqp.bind"] = AddressOf((int)settings["broker.id"]!);

    public string UrlOf(int broker) => $"amqp://{AddressOf(broker)}";

    public async Task WithChannelAsync(Round round, int broker, Func<IChannel, Task> use)
    {
        ConnectionFactory factory = new() { Uri = new(UrlOf(broker)), AutomaticRecoveryEnabled = false };
        await using IConnection connection = await factory.CreateConnectionAsync(round.Token);
        await using IChannel channel = await connection.CreateChannelAsync(new(true, true), round.Token);
        await use(channel);
    }

    private string AddressOf(int broker) => $"127.0.0.1:{_ports[broker - 1]}";
}
