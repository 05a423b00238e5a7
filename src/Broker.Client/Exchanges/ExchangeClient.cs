using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Client.Exchanges;

/// <inheritdoc cref="IExchangeClient"/>
internal sealed class ExchangeClient : IExchangeClient
{
    private readonly AdminClient _admin;

    internal ExchangeClient(AdminClient admin) => _admin = admin;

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

    public Task<bool> DeclareVirtualHostAsync(
        string name, bool validateOnly = false, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.DeclareHost, new(new(name), validateOnly), $"create vhost '{name}'", token);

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

    public Task<bool> DeleteVirtualHostAsync(string name, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.DeleteHost, new(name), $"delete vhost '{name}'", token);

    public Task<bool> DeclareAsync(
        ExchangeDefinition exchange, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(exchange);
        string action = $"declare exchange '{exchange.Name}'";
        return ChangeAsync(ExchangeOperations.Declare, new(exchange, validateOnly), action, token);
    }

    public Task<bool> DeleteAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.Delete, new(name, virtualHost, force), $"delete exchange '{name}'", token);

    public Task<bool> DeclareQueueAsync(
        QueueDefinition queue, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(queue);
        string action = $"declare queue '{queue.Name}'";
        return ChangeAsync(ExchangeOperations.DeclareQueue, new(queue, validateOnly), action, token);
    }

    public Task<bool> DeleteQueueAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.DeleteQueue, new(name, virtualHost, force), $"delete queue '{name}'", token);

    public Task<bool> BindAsync(
        BindingDefinition binding, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(binding);
        return ChangeAsync(ExchangeOperations.Bind, new(binding, validateOnly), $"bind '{binding.Destination}'", token);
    }

    public Task<bool> UnbindAsync(BindingDefinition binding, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(binding);
        return ChangeAsync(ExchangeOperations.Unbind, binding, $"unbind '{binding.Destination}'", token);
    }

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
