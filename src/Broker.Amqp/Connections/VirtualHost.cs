using Broker.Amqp.Links;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Security;

namespace Broker.Amqp.Connections;

/// <summary>
/// The virtual host of an AMQP 1.0 connection, which decides what its addresses mean. A connection that uses only
/// topics and native queues never opens the topology, so it needs no current image.
/// </summary>
/// <param name="hostname">The field of the client's open frame.</param>
internal sealed class VirtualHost(Connection connection, string? hostname)
{
    private const string Prefix = "vhost:";

    private MessageConnection? _messages;

    public string Name { get; } = hostname?.StartsWith(Prefix, StringComparison.Ordinal) == true
        ? hostname[Prefix.Length..]
        : TopologyNames.DefaultHost;

    public bool IsDefault => Name == TopologyNames.DefaultHost;

    /// <summary>Set when <see cref="PublishWindow.IsFull"/> may have changed.</summary>
    public Signal WindowChanged { get; } = new();

    private AmqpServices Services => connection.Host.Services;

    /// <summary>Returns once the image may be used for routing.</summary>
    /// <exception cref="ReplyException">The virtual host is missing or denied, or the broker is cut off.</exception>
    public async ValueTask<MessageConnection> OpenAsync()
    {
        if (_messages is null)
        {
            ClientContext client = connection.Client;
            TopologySession session = await Serial.Outside(() => Services.Topology.OpenAsync(client.Caller, Name));
            _messages ??= new(Services.Flow, client, session, WindowChanged.Set);
        }
        else if (!_messages.Topology.IsCurrent)
        {
            await _messages.RefreshAsync();
        }

        return _messages;
    }

    /// <summary>Null if the address is the name of a topic or native queue, which belongs to the cluster.</summary>
    /// <param name="wantsQueue">The kind that a capability or an annotation declares.</param>
    /// <exception cref="AmqpFault">The address is malformed, or names a topic outside the default host.</exception>
    public RabbitAddress? Locate(string address, bool? wantsQueue)
    {
        if (RabbitAddress.ParseExchange(address) is { } exchange)
            return exchange;
        var node = DestinationName.Parse(address, wantsQueue);
        (string name, bool? isQueue) = node;
        ClusterImage image = Services.Image();
        bool isDeclared = image.FindQueue(Name, name)?.Declaration is not null
            || ReplyAddress.Resolve(Name, name) is not null;
        if (!isDeclared && name.StartsWith(TemporaryNames.Prefix, StringComparison.Ordinal))
            return null;
        if (isQueue == false)
        {
            RequireTopics();
            return null;
        }

        // Only RabbitMQ's form prefers a declared queue to a topic with the same name.
        return !IsDefault || (isDeclared && (node.IsPath || image.FindTopic(name) is null))
            ? RabbitAddress.Of("", name)
            : null;
    }

    /// <exception cref="AmqpFault">It is not the default virtual host.</exception>
    public void RequireTopics()
    {
        if (!IsDefault)
        {
            throw new AmqpFault(
                AmqpFault.NotImplemented,
                $"Virtual host '{Name}' has no topics or subscriptions. Use an exchange, or connect to '/'.");
        }
    }

    /// <summary>Checks that the destination of a sender exists, and that the client may write to it.</summary>
    /// <exception cref="ReplyException">It is missing or denied.</exception>
    public async Task CheckTargetAsync(RabbitAddress target)
    {
        if (!target.IsQueue)
            (await OpenAsync()).Topology.Route(target.Exchange, target.Key, headers: default);
        else if (ReplyAddress.Resolve(Name, target.Key) is null)
            await FindForWritingAsync(target.Key);
    }

    /// <summary>Also finds the exclusive queue of another connection.</summary>
    /// <exception cref="ReplyException">It is missing or denied.</exception>
    public async Task<Destination> FindForWritingAsync(string queue)
    {
        MessageConnection messages = await OpenAsync();
        await Serial.Outside(async () => await messages.Topology.LookUpAsync(queue, AclOperation.Write));
        return messages.Topology.Route("", queue, headers: default) is [var target]
            ? Destination.Of(target)
            : throw messages.NotFound(queue);
    }
}
