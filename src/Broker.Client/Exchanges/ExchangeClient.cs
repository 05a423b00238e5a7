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
    public Task<MessageRoute> PublishAsync(
        PublishRequest message, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        string failed = $"cannot publish to exchange '{message.Exchange}'";
        var operation = validateOnly ? ExchangeOperations.Route : ExchangeOperations.Publish;
        return _admin.Operations.RunAsync(operation, message, failed, token);
    }

    public Task<bool> DeclareVirtualHostAsync(
        string name, bool validateOnly = false, CancellationToken token = default) =>
        ChangeAsync(ExchangeOperations.DeclareHost, new(new(name), validateOnly), $"create vhost '{name}'", token);

    public Task<bool> SetDefaultQueueTypeAsync(
        string virtualHost, string type, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(type);
        string action = $"set the default queue type of vhost '{virtualHost}'";
        VirtualHostDefinition host = new(virtualHost) { DefaultQueueType = type };
        return ChangeAsync(ExchangeOperations.DeclareHost, new(host, validateOnly), action, token);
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
        return (await RunAsync(ExchangeOperations.ChangePolicies, request, "change policies", token)
            .ConfigureAwait(false)).Effects;
    }

    private async Task<bool> ChangeAsync<T>(
        AdminOperation<T, DeclarationResponse> operation, T request, string action, CancellationToken token)
        where T : class => (await RunAsync(operation, request, action, token).ConfigureAwait(false)).Changed;

    private Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string action, CancellationToken token)
        where TRequest : class
        where TResponse : class =>
        _admin.Operations.RunAsync(operation, request, $"cannot {action}", token);
}
