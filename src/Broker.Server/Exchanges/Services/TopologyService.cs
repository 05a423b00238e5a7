using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;

namespace Broker.Server.Exchanges.Services;

/// <summary>A broker's entry point to virtual hosts, exchanges, declared queues and bindings. Thread-safe.</summary>
internal sealed class TopologyService(
    TopologyLog log, TopologyAccess access, QueueDeclarer queues, QueueRemover cleanup)
{
    /// <summary>It must follow the metadata log before a connection declares an exclusive queue.</summary>
    public QueueRemover Remover => cleanup;

    /// <exception cref="ReplyException">The broker cannot reach the metadata leader. A later call may work.</exception>
    public ValueTask RefreshAsync(CallContext call) => log.RefreshAsync(call);

    /// <summary>For a connection, whose user needs a permission on some name in the virtual host.</summary>
    public async Task<TopologySession> OpenAsync(CallContext call, string host) => access.MayEnter(call, host)
        ? await OpenForAdminAsync(call, host)
        : throw new ReplyException(
            ReplyCode.NotAllowed,
            $"access to vhost '{host}' refused for user '{call.Principal.Name}'; grant it names that start with "
            + $"'{TopologyNames.PrefixOf(host)}' with 'broker acl add'");

    /// <param name="validateOnly">The session's declarations are checked, and change nothing.</param>
    /// <exception cref="ReplyException">The virtual host does not exist.</exception>
    public async Task<TopologySession> OpenForAdminAsync(CallContext call, string host, bool validateOnly = false)
    {
        await log.RefreshAsync(call);
        return log.Image.Topology.Hosts.ContainsKey(host)
            ? new(call, host, log, access, queues, cleanup) { ValidateOnly = validateOnly }
            : throw new ReplyException(
                ReplyCode.NotAllowed, $"vhost {host} not found; create it with 'broker vhost create'");
    }

    /// <summary>Routes a message through the dead-letter exchange, which the queue must have.</summary>
    /// <exception cref="ReplyException">
    /// The queue's creator may not write to the exchange, or to a queue that the default exchange selects.
    /// </exception>
    public RouteTarget[] RouteDeadLetter(
        QueueImage queue, string routingKey, FieldTable headers, IRoutedProperties? properties = null)
    {
        QueueDeclaration declared = queue.Declaration!;
        (string host, string exchange) = (declared.VirtualHost, queue.DeadLetterExchange!);
        RouteMatcher matcher = new();
        RouteTarget[] targets = matcher.Match(log.Routes, host, exchange, routingKey, headers, properties);
        TopologySession.RequireDelayQueue(matcher);

        // A queue from before logins were required keeps the destination that its arguments name.
        if (access.IsEnabled && DeadLetterOwner.Decode(declared.DeadLetterCreator) is var user
            && user.Principal != Principal.Anonymous)
        {
            access.RequireDeadLetters(user, log.Image, queue);
            if (declared.DeadLetterPolicy is not null)
                access.RequireNoDenial(user, queue);
        }

        TopicId? named =
            exchange == "" && queue.Rules.DeadLetterRoutingKey is { } key ? log.Image.FindQueueId(host, key) : null;
        if (Array.FindAll(targets, each => each.IsByName && each.Id != named) is [_, ..] others)
            access.RequireTargets(DeadLetterOwner.Decode(declared.DeadLetterCreator), host, others);
        return targets;
    }
}
