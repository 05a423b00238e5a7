using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Transient;
using Broker.Server.Routing;
using Broker.Storage;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>What the connections that publish through exchanges share on one broker. Thread-safe.</summary>
/// <param name="Unwritten">
/// Published messages until they are written. It is apart from the memory for deliveries, so that publishers which wait
/// for a full queue cannot stop its consumers.
/// </param>
internal sealed record MessageFlow(
    Router Router,
    QueueDirectory Queues,
    TransientQueues Transient,
    QueueWatch Watch,
    DeadLetterRouter DeadLetters,
    FlowMonitor Monitor,
    FullTeams FullTeams,
    MemoryBudget Unwritten)
{
    /// <summary>
    /// Admits large messages, and counts them until they are written. A window lets each connection publish one message
    /// of any size, so it does not limit many connections. Nothing that waits for this budget counts in it.
    /// </summary>
    public required MemoryBudget LargeMessages { get; init; }

    /// <param name="changed">Called when the connection may have become or ceased to be full or blocked.</param>
    public MessageConnection Connect(ClientContext client, TopologySession topology, Action changed) =>
        new(this, client, topology, changed);
}
