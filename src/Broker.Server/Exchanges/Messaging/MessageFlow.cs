using System.Runtime.CompilerServices;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Server.Discarding;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues;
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
    MemoryBudget Unwritten)
{
    private readonly ConditionalWeakTable<QueueDeclaration, Resolved> _rules = [];

    /// <summary>
    /// Admits large messages, and counts them until they are written. A window lets each connection publish one message
    /// of any size, so it does not limit many connections. Nothing that waits for this budget counts in it.
    /// </summary>
    public required MemoryBudget LargeMessages { get; init; }

    public required ShareStates States { get; init; }

    public required DiscardLog Discards { get; init; }

    /// <summary>The queue's current rules. They are resolved once for each image.</summary>
    public QueueRules RulesOf(QueueDeclaration queue)
    {
        ClusterImage image = Router.Leaders.Cluster.Image;
        if (!_rules.TryGetValue(queue, out var known) || known.Index != image.Index)
        {
            known = new(image.Index, Router.Options.At(image).Groups.Share.For(image.QueueOf(queue)));
            _rules.AddOrUpdate(queue, known);
        }

        return known.Rules;
    }

    /// <summary>Authorizes a message. A direct reply's target has a declaration that is not stored.</summary>
    /// <param name="headers">For routing, so including <c>BCC</c>.</param>
    public RouteTarget[] Route(TopologySession topology, BasicMessage message, FieldTable headers)
    {
        (string exchange, string key, _, _) = message;
        RouteTarget[] targets = topology.Route(exchange, key, headers, message);
        return exchange == "" && ReplyAddress.Resolve(topology.VirtualHost, key) is { } reply
            ? [.. targets, new(null, reply, IsByName: true)]
            : targets;
    }

    private sealed record Resolved(long Index, QueueRules Rules);
}
