using System.Text.Json.Nodes;
using Broker.Interop.Tests.Cluster;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>The AMQP listeners of three brokers. Each serves both versions of the protocol.</summary>
internal sealed class AmqpListeners
{
    private readonly int[] _ports = FreePorts.Take(3);

    public void Configure(JsonObject settings) => settings["amqp.bind"] = AddressOf((int)settings["broker.id"]!);

    public string UrlOf(int broker) => $"amqp://{AddressOf(broker)}";

    private string AddressOf(int broker) => $"127.0.0.1:{_ports[broker - 1]}";
}
