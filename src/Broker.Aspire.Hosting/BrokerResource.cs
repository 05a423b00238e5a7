using Aspire.Hosting.ApplicationModel;

namespace Broker.Aspire.Hosting;

/// <summary>
/// One broker process, with the endpoints <c>kafka</c>, <c>http</c>, <c>amqp</c> and <c>schema-registry</c>.
/// </summary>
public sealed class BrokerResource : ExecutableResource
{
    /// <summary>The name of the command that ends the process without a controlled shutdown.</summary>
    public const string KillCommand = "kill";

    internal const string Host = "127.0.0.1";

    internal BrokerResource(string cluster, int id, string workingDirectory, BrokerPorts ports)
        : base($"{cluster}-{id}", "dotnet", workingDirectory)
    {
        Id = id;
        Ports = ports;
    }

    /// <summary>The broker id, from 1.</summary>
    public int Id { get; }

    internal BrokerPorts Ports { get; }
}

internal sealed record BrokerPorts(int Kafka, int Peer, int Http, int Amqp, int SchemaRegistry);
