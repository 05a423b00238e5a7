using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Amqp;

/// <summary>What the AMQP connections of a broker share. Thread-safe.</summary>
internal sealed record AmqpServices(IRouter Router, ConsumerRegistry Consumers, TimeProvider Time, ILogger Logger)
{
    /// <summary>Null without TLS and SASL.</summary>
    public ListenerSecurity? Security { get; init; }

    /// <summary>AMQP 1.0 uses it only for virtual hosts, exchanges and declared queues.</summary>
    public TopologyService Topology { get; init; } = null!;

    /// <inheritdoc cref="Topology"/>
    public MessageFlow Flow { get; init; } = null!;

    /// <summary>This broker's latest metadata.</summary>
    public Func<ClusterImage> Image { get; init; } = () => ClusterImage.Empty;

    public required int MaxMessageBytes { get; init; }

    /// <summary>The largest body of an AMQP 0-9-1 message.</summary>
    public int MaxBodyBytes { get; init; }

    /// <inheritdoc cref="AmqpOptions.ReportedVersion"/>
    public string? ReportedVersion { get; init; }

    /// <summary>Zero: clients need not send heartbeats.</summary>
    public required TimeSpan IdleTimeout { get; init; }

    public required TimeSpan StallTimeout { get; init; }

    /// <summary>Whether this broker is cut off from the majority, so that clients must use another one.</summary>
    public Func<bool> IsInMinority { get; init; } = () => false;

    /// <summary>Messages on their way to the log or to a socket. While it is full, reads and fetches wait.</summary>
    public required MemoryBudget Transit { get; init; }

    /// <summary>What clients hold for as long as they like, such as links. While it is full, more is refused.</summary>
    public required MemoryBudget State { get; init; }

    public AmqpCounts Counts { get; } = new();
}

/// <summary>The sources of the metrics. Change them with <see cref="Interlocked"/>.</summary>
internal sealed class AmqpCounts
{
    public long Connections;
    public long Links;
    public long Channels;
    public long Accepted;
    public long Rejected;
    public long Delivered;
    public long Faults;
}
