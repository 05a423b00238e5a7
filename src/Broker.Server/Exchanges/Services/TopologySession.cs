using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Security;
using Broker.Server.Security.Peers;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Services;

/// <summary>
/// One connection's or admin call's use of a virtual host. Every method authorizes, and fails with a
/// <see cref="ReplyException"/>. A change returns whether it was needed, once all brokers route by it. Thread-safe.
/// </summary>
internal sealed class TopologySession(
    CallContext caller, string host, TopologyLog log, TopologyAccess access, QueueDeclarer queues, QueueRemover cleanup)
{
    /// <summary>No open connection has this number, so a late exclusive queue is removed at once.</summary>
    private const long Closed = -1;

    private readonly Lock _gate = new();
    private readonly RouteMatcher _matcher = new();

    /// <summary>0 until the first exclusive queue.</summary>
    private long _connection;

    public CallContext Caller => caller;

    public string VirtualHost => host;

    public bool ValidateOnly { get; init; }

    /// <summary>Whether the image may be used for routing. Otherwise call <see cref="RefreshAsync"/> first.</summary>
    public bool IsCurrent => log.IsCurrent;

    /// <summary>The user whom budgets charge; null for an anonymous one.</summary>
    public string? Charged => TopicService.ChargedPrincipal(caller);

    public MessageKeyCreated? MessageKey => log.Image.Topology.MessageKey;

    /// <summary>Call it after a match. A message that cannot wait must be neither routed early nor dropped.</summary>
    public static void RequireDelayQueue(RouteMatcher matcher)
    {
        if (matcher.LacksDelayQueue is { } exchange)
        {
            throw new ReplyException(
                ReplyCode.NotFound, $"the queue of delayed {exchange} was deleted; declare the exchange again");
        }
    }

    /// <summary>Needs no permission, because the cluster has only one key, which no client can read.</summary>
    public Task ProvideMessageKeyAsync() =>
        log.ChangeAsync(caller, new MessageKeyCreated(Convert.ToHexString(PeerKeys.NewNonce(32))));

    /// <inheritdoc cref="TopologyService.RefreshAsync"/>
    public ValueTask RefreshAsync() => log.RefreshAsync(caller);

    /// <summary>Authorizes a publish, and returns its targets, which need no further authorization.</summary>
    public RouteTarget[] Route(
        string exchange, string routingKey, FieldTable headers, IRoutedProperties? properties = null)
    {
        ClusterImage image = log.Routes;
        if (exchange != "")
            access.RequireExchange(caller, AclOperation.Write, host, exchange);
        if (FindExchange(image, exchange) is { IsInternal: true } hidden)
            throw Refused($"cannot publish to internal {hidden}");
        ReplyException.ThrowIfInvalid(RouteMatcher.CheckKeys(headers));
        RouteTarget[] targets;
        lock (_gate)
        {
            targets = _matcher.Match(image, host, exchange, routingKey, headers, properties);
            RequireDelayQueue(_matcher);
        }

        access.RequireTargets(caller, host, targets);
        return targets;
    }

    public async Task<bool> DeclareExchangeAsync(
        string name, string type, bool isDurable, bool isAutoDelete, bool isInternal, FieldTable arguments)
    {
        ReplyException.ThrowIfInvalid(DeclarationRules.CheckType(type));
        ReplyException.ThrowIfInvalid(DeclarationRules.CheckSizes(arguments, name));
        var exchange = new ExchangeDeclaration(
            host, AuthorizeExchange(name, AclOperation.Create), type, isDurable, isAutoDelete, isInternal,
            arguments.Normalize(), Charged);
        await RefreshAsync();
        if (log.Image.Topology.FindExchange(host, exchange.Name) is null)
            RequireUnreserved("exchange", exchange.Name);
        if (exchange.Alternate is not null)
            access.RequireExchange(caller, AclOperation.Read, host, exchange.Name);
        if (exchange.Alternate is [_, ..] alternate)
            access.RequireExchange(caller, AclOperation.Write, host, alternate);

        // The queue comes first, so that the exchange never lacks it. If the exchange then fails, the queue expires.
        bool isNew = false;
        if (type == ExchangeDeclaration.Delayed)
        {
            await log.ChangeAsync(caller, exchange, validateOnly: true);
            QueueDeclaration delays = DelayQueues.For(exchange);
            QueueSpec spec = new(delays.Name, IsDurable: true, Arguments: delays.Arguments);
            (_, isNew) = await queues.DeclareAsync(caller with { IsAuthorized = true }, host, spec, 0, ValidateOnly);
        }

        return await log.ChangeAsync(caller, exchange, ValidateOnly) || isNew;
    }

    /// <summary>A passive declaration.</summary>
    public async Task<ExchangeDeclaration> FindExchangeAsync(string name)
    {
        name = AuthorizeExchange(name, AclOperation.Describe);
        await RefreshAsync();
        return FindExchange(log.Image, name);
    }

    /// <param name="keepsDelayed">Refuses while delayed messages wait, instead of discarding them.</param>
    public async Task<bool> DeleteExchangeAsync(string name, bool ifUnused, bool keepsDelayed = false)
    {
        var exchange = new ExchangeDeclaration(host, AuthorizeExchange(name, AclOperation.Delete), "");
        if (exchange.IsBuiltIn)
            throw Refused($"deletion of system {exchange} not allowed");
        await RefreshAsync();
        DeclarationRemoved removal = new(exchange, ifUnused);

        // A protected queue refuses its deletion, and so keeps its exchange.
        if (log.Image.Topology.FindDelayQueue(exchange) is { } delays)
        {
            await log.ChangeAsync(caller, removal, validateOnly: true);
            await queues.DeleteAsync(caller with { IsAuthorized = true }, delays, ifEmpty: keepsDelayed);
        }

        return await log.ChangeAsync(caller, removal);
    }

    public async Task<(QueueDeclaration Queue, bool IsNew)> DeclareQueueAsync(QueueSpec spec)
    {
        ReplyException.ThrowIfInvalid(DeclarationRules.CheckSizes(spec.Arguments, spec.Name));
        spec = spec with { Name = Strip(spec.Name) };
        RequireUnreserved("queue", spec.Name);
        await RefreshAsync();
        return await queues.DeclareAsync(caller, host, spec, spec.IsExclusive ? Connect() : 0, ValidateOnly);
    }

    /// <summary>Finds a queue that this connection may use. That restarts the expiry of a replicated one.</summary>
    /// <param name="operation">Describe for a passive declaration, and Read to consume, get or purge.</param>
    public async ValueTask<QueueDeclaration> FindQueueAsync(string name, AclOperation operation)
    {
        QueueDeclaration queue = await TryFindQueueAsync(name, operation)
            ?? throw new ReplyException(ReplyCode.NotFound, $"no {TopologyNames.OfQueue(host, Strip(name))}");
        queues.Touch(queue);
        return queue;
    }

    /// <summary>Null if there is no such queue. A client can only count the queue of a delayed exchange.</summary>
    public async ValueTask<QueueDeclaration?> TryFindQueueAsync(string name, AclOperation operation)
    {
        if (await LookUpAsync(Strip(name), operation) is not { } queue || queues.IsLost(queue)
            || (queue.Kind.RoutesWhenDue && operation != AclOperation.Describe)
            || !await queues.StaysAsync(caller, queue))
        {
            return null;
        }

        queues.RequireOwner(queue, Volatile.Read(ref _connection));
        return queue;
    }

    /// <summary>Checks a permission again, as after a change of the ACLs.</summary>
    public void Authorize(QueueDeclaration queue, AclOperation operation) =>
        access.RequireQueue(caller, operation, queue);

    /// <summary>Only its owner can check a transient queue, so the caller first ends such a queue there.</summary>
    /// <inheritdoc cref="IReplicatedQueues.DeleteAsync"/>
    public Task DeleteQueueAsync(QueueDeclaration queue, bool ifEmpty, Func<Task>? confirm = null)
    {
        Authorize(queue, AclOperation.Delete);
        return queues.DeleteAsync(caller, queue, ifEmpty, confirm);
    }

    public Task<bool> BindAsync(
        string source, BindingKind kind, string destination, string key, FieldTable arguments) =>
        ChangeAsync(new(host, Strip(source), kind, Strip(destination), key, arguments), isBound: true);

    /// <summary>Succeeds if the binding, or either of its ends, does not exist.</summary>
    public Task<bool> UnbindAsync(
        string source, BindingKind kind, string destination, string key, FieldTable arguments) =>
        ChangeAsync(new(host, Strip(source), kind, Strip(destination), key, arguments), isBound: false);

    public int CountExclusiveQueues() => cleanup.CountQueuesOf(Volatile.Read(ref _connection));

    /// <summary>Deletes the exclusive queues. It never fails, and may be repeated.</summary>
    public Task CloseAsync()
    {
        long connection;
        lock (_gate)
            (connection, _connection) = (_connection, Closed);
        return cleanup.CloseConnectionAsync(connection);
    }

    /// <summary>RabbitMQ drops line breaks from names.</summary>
    private static string Strip(string name) =>
        name.Replace("\n", "", StringComparison.Ordinal).Replace("\r", "", StringComparison.Ordinal);

    private static ReplyException Refused(string text) => new(ReplyCode.AccessRefused, text);

    private static void RequireUnreserved(string kind, string name)
    {
        if (TopologyNames.IsReserved(name))
            throw Refused($"{kind} name '{name}' contains reserved prefix 'amq.*'");
    }

    private long Connect()
    {
        lock (_gate)
            return _connection != 0 ? _connection : _connection = cleanup.OpenConnection();
    }

    private ExchangeDeclaration FindExchange(ClusterImage image, string name) =>
        image.Topology.FindExchange(host, name)?.Declaration
        ?? throw new ReplyException(ReplyCode.NotFound, $"no {TopologyNames.OfExchange(host, name)}");

    private string AuthorizeExchange(string name, AclOperation operation)
    {
        if ((name = Strip(name)) == "")
            throw Refused("operation not permitted on the default exchange");
        access.RequireExchange(caller, operation, host, name);
        return name;
    }

    /// <summary>Also finds the exclusive queue of another connection.</summary>
    public async ValueTask<QueueDeclaration?> LookUpAsync(string name, AclOperation operation)
    {
        await RefreshAsync();
        if (log.Image.FindQueueId(host, name) is null)
            await log.CatchUpAsync(caller);
        QueueDeclaration? queue = log.Image.FindQueue(host, name)?.Address;
        Authorize(queue ?? TopologyAccess.Absent(host, name), operation);
        return queue;
    }

    private async Task<bool> ChangeAsync(BindingDeclaration binding, bool isBound)
    {
        ReplyException.ThrowIfInvalid(DeclarationRules.CheckSizes(binding.Arguments, binding.RoutingKey));
        binding = binding with { Arguments = binding.Arguments.Normalize(), Principal = Charged };
        await RefreshAsync();

        // A full destination holds up the exchange's publishers, so its owner may remove any binding.
        if (!isBound && access.OwnsExchange(caller, host, binding.Source) && log.Image.Topology.Contains(binding))
            return await log.ChangeAsync(caller, new DeclarationRemoved(binding), ValidateOnly);

        AuthorizeExchange(binding.Source, AclOperation.Read);
        if (binding.Kind == BindingKind.Exchange)
            AuthorizeExchange(binding.Destination, AclOperation.Write);
        else if (binding.Kind == BindingKind.Topic)
            binding = binding with { Target = await AuthorizeTopicAsync(binding.Destination, isBound) };
        else
            binding = binding with { Target = await AuthorizeQueueAsync(binding, isBound) };
        return await log.ChangeAsync(caller, isBound ? binding : new DeclarationRemoved(binding), ValidateOnly);
    }

    private async Task<TopicId> AuthorizeTopicAsync(string name, bool isBound)
    {
        access.Require(caller, AclOperation.Write, Resource.Topic(name));
        if (InternalTopics.IsInternal(name))
            throw Refused($"cannot bind to internal topic '{name}'");
        if (log.Image.FindTopic(name) is null)
            await log.CatchUpAsync(caller);
        TopicId id = log.Image.FindTopic(name)?.Id ?? TopicId.Empty;
        return isBound && log.Image.FindQueue(id) is { } queue && queue.Kind.RoutesWhenDue
            ? throw Refused($"cannot bind to topic '{name}', which holds the messages of a delayed exchange")
            : id;
    }

    private async Task<TopicId> AuthorizeQueueAsync(BindingDeclaration binding, bool isBound)
    {
        if (binding.Destination.StartsWith(TopologyNames.DirectReplyTo, StringComparison.Ordinal))
            throw Refused("cannot bind or unbind to a volatile (direct reply-to) queue");
        if (await LookUpAsync(binding.Destination, AclOperation.Write) is not { } queue)
            return TopicId.Empty;
        if (isBound && queue.Kind.RoutesWhenDue)
            throw new ReplyException(ReplyCode.NotFound, $"no {queue}");

        // RabbitMQ reports a missing exchange or binding before the lock.
        ExchangeTopology topology = log.Image.Topology;
        if (isBound ? topology.FindExchange(host, binding.Source) is not null : topology.Contains(binding))
            queues.RequireOwner(queue, Volatile.Read(ref _connection));

        // A responder may write to a server-named queue, but not change what it receives.
        if (TopologyNames.IsReserved(queue.Name))
            Authorize(queue, AclOperation.Read);
        return queue.Id;
    }
}
