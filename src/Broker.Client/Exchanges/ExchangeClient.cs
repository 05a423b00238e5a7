using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Client.Exchanges;

/// <summary>
/// Manages the virtual hosts, exchanges, queues, bindings and policies of AMQP 0-9-1 clients. Thread-safe.
/// </summary>
/// <remarks>
/// A change returns once all brokers route by it. Its result is false if there was nothing to do, which is also
/// possible after an internal retry. With <c>validateOnly</c>, a call has the same outcome but changes nothing.
/// A failure is a <see cref="RequestException"/>: <see cref="ErrorCode.InvalidRequest"/> for an invalid or conflicting
/// definition, <see cref="ErrorCode.UnknownTopicOrPartition"/> for anything missing, and
/// <see cref="ErrorCode.UnsupportedVersion"/> against Apache Kafka or below feature level 11.
/// </remarks>
public sealed class ExchangeClient : IExchangeClient
{
    private readonly AdminClient _admin;

    internal ExchangeClient(AdminClient admin) => _admin = admin;

    /// <summary>Lists what the caller may describe in one virtual host, or with null in all.</summary>
    public Task<TopologyDefinitions> ListAsync(string? virtualHost = null, CancellationToken token = default) =>
        RunAsync(ExchangeOperations.List, new(virtualHost) { IncludesPolicyValues = true }, "list definitions", token);

    /// <summary>Like <see cref="ListAsync"/>, but only the exchanges, with their current rates.</summary>
    public async Task<IReadOnlyList<ExchangeDefinition>> ListWithRatesAsync(
        string? virtualHost = null, CancellationToken token = default) =>
        (await RunAsync(ExchangeOperations.List, new(virtualHost) { IncludesRates = true }, "list exchanges", token)
            .ConfigureAwait(false)).Exchanges;

    /// <summary>
    /// Publishes one persistent message, and returns its destinations once all of them have stored it. It is meant for
    /// tests and repairs, and is not retried: after a timeout the message may be stored. Needs Write on the exchange.
    /// If one destination refuses it, the call fails, although the others may have stored it.
    /// </summary>
    /// <param name="message">Its <see cref="PublishRequest.Payload"/> is the body.</param>
    /// <param name="validateOnly">Returns the destinations, and publishes nothing.</param>
    /// <param name="token">Cancels the wait.</param>
    public async Task<MessageRoute> PublishAsync(
        PublishRequest message, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        string failed = $"cannot publish to exchange '{message.Exchange}'";
        var operation = validateOnly ? ExchangeOperations.Route : ExchangeOperations.Publish;
        return await _admin.Operations.TryRunAsync(operation, message, failed, token).ConfigureAwait(false)
            ?? throw ApacheKafka.OrOlder(failed, "that needs brokers of release 1.3.0, and feature level 11");
    }

    /// <summary>Creates a virtual host. Needs Alter on the cluster.</summary>
    public Task<bool> DeclareVirtualHostAsync(
        string name, bool validateOnly = false, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.DeclareHost, new(new(name), validateOnly), $"create vhost '{name}'", token);

    /// <summary>
    /// Sets the type of the durable queues that are later declared without <c>x-queue-type</c>, and creates the virtual
    /// host if it is missing. Needs Alter on the cluster, and feature level 13.
    /// </summary>
    /// <param name="virtualHost">Its existing queues keep their types.</param>
    /// <param name="type"><c>classic</c> or <c>quorum</c>.</param>
    /// <param name="validateOnly">Changes nothing.</param>
    /// <param name="token">Cancels the wait.</param>
    public async Task<bool> SetDefaultQueueTypeAsync(
        string virtualHost, string type, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(type);
        string action = $"set the default queue type of vhost '{virtualHost}'";

        // An older broker would ignore the type. Naming a queue keeps the listing short.
        ListDefinitionsRequest probe = new(VirtualHostDefinition.DefaultName) { Queue = "" };
        TopologyDefinitions root = await RunAsync(ExchangeOperations.List, probe, action, token).ConfigureAwait(false);
        if (root.VirtualHosts is not [{ DefaultQueueType: not null }])
        {
            throw ApacheKafka.OrOlder(
                $"cannot {action}",
                "that needs feature level 13: upgrade all brokers, and run 'broker cluster finalize'");
        }

        VirtualHostDefinition host = new(virtualHost) { DefaultQueueType = type };
        return await ChangeAsync(ExchangeOperations.DeclareHost, new(host, validateOnly), action, token)
            .ConfigureAwait(false);
    }

    /// <summary>Deletes a virtual host that has no declared queues, with its exchanges and bindings.</summary>
    public Task<bool> DeleteVirtualHostAsync(string name, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.DeleteHost, new(name), $"delete vhost '{name}'", token);

    /// <summary>Creates an exchange. Fails if one with other properties has the name.</summary>
    public Task<bool> DeclareAsync(
        ExchangeDefinition exchange, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(exchange);
        string action = $"declare exchange '{exchange.Name}'";
        return ChangeAsync(ExchangeOperations.Declare, new(exchange, validateOnly), action, token);
    }

    /// <summary>Deletes an exchange and its bindings. Without force, it refuses the source of a binding.</summary>
    public Task<bool> DeleteAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.Delete, new(name, virtualHost, force), $"delete exchange '{name}'", token);

    /// <summary>Creates a queue as an AMQP 0-9-1 client would. Fails if one with other arguments exists.</summary>
    public Task<bool> DeclareQueueAsync(
        QueueDefinition queue, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(queue);
        string action = $"declare queue '{queue.Name}'";
        return ChangeAsync(ExchangeOperations.DeclareQueue, new(queue, validateOnly), action, token);
    }

    /// <summary>Deletes a queue and its bindings. One that has messages needs force.</summary>
    public Task<bool> DeleteQueueAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.DeleteQueue, new(name, virtualHost, force), $"delete queue '{name}'", token);

    /// <summary>Adds a binding. Needs Read on its exchange, and Write on its destination.</summary>
    public Task<bool> BindAsync(
        BindingDefinition binding, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(binding);
        return ChangeAsync(ExchangeOperations.Bind, new(binding, validateOnly), $"bind '{binding.Destination}'", token);
    }

    /// <summary>Removes a binding. An auto-delete exchange is deleted with its last one.</summary>
    public Task<bool> UnbindAsync(BindingDefinition binding, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(binding);
        return ChangeAsync(ExchangeOperations.Unbind, binding, $"unbind '{binding.Destination}'", token);
    }

    /// <summary>
    /// Creates, replaces and deletes policies in one atomic change, and returns the effect of each, in that order.
    /// Needs feature level 12, and Alter on the cluster or, except for operator policies, all permissions on the
    /// virtual host. A protection refuses it with <see cref="ErrorCode.PolicyViolation"/>.
    /// </summary>
    public async Task<IReadOnlyList<PolicyEffect>> ChangePoliciesAsync(
        ChangePoliciesRequest request, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        const string Failed = "cannot change policies";
        return (await _admin.Operations.TryRunAsync(ExchangeOperations.ChangePolicies, request, Failed, token)
            .ConfigureAwait(false))?.Effects
            ?? throw ApacheKafka.OrOlder(Failed, "policies need brokers of release 1.3.0; upgrade them");
    }

    private async Task<bool> ChangeAsync<T>(
        AdminOperation<T, DeclarationResponse> operation, T request, string action, CancellationToken token)
        where T : class => (await RunAsync(operation, request, action, token).ConfigureAwait(false)).Changed;

    private async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string action, CancellationToken token)
        where TRequest : class
        where TResponse : class =>
        await _admin.Operations.TryRunAsync(operation, request, $"cannot {action}", token).ConfigureAwait(false)
        ?? throw ApacheKafka.OrOlder(
            $"cannot {action}",
            "exchanges need feature level 11: upgrade all brokers, and run 'broker cluster finalize'");
}
