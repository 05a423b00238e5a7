using Broker.Protocol.Admin.Exchanges;

namespace Broker.Client.Exchanges;

/// <inheritdoc cref="ExchangeClient"/>
public interface IExchangeClient
{
    /// <inheritdoc cref="ExchangeClient.ListAsync"/>
    Task<TopologyDefinitions> ListAsync(string? virtualHost = null, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.ListWithRatesAsync"/>
    Task<IReadOnlyList<ExchangeDefinition>> ListWithRatesAsync(
        string? virtualHost = null, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ListWithRatesAsync)}.");

    /// <inheritdoc cref="ExchangeClient.PublishAsync"/>
    Task<MessageRoute> PublishAsync(
        PublishRequest message, bool validateOnly = false, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(PublishAsync)}.");

    /// <inheritdoc cref="ExchangeClient.DeclareVirtualHostAsync"/>
    Task<bool> DeclareVirtualHostAsync(
        string name, bool validateOnly = false, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.SetDefaultQueueTypeAsync"/>
    Task<bool> SetDefaultQueueTypeAsync(
        string virtualHost, string type, bool validateOnly = false, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(SetDefaultQueueTypeAsync)}.");

    /// <inheritdoc cref="ExchangeClient.DeleteVirtualHostAsync"/>
    Task<bool> DeleteVirtualHostAsync(string name, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.DeclareAsync"/>
    Task<bool> DeclareAsync(
        ExchangeDefinition exchange, bool validateOnly = false, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.DeleteAsync"/>
    Task<bool> DeleteAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.DeclareQueueAsync"/>
    Task<bool> DeclareQueueAsync(
        QueueDefinition queue, bool validateOnly = false, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.DeleteQueueAsync"/>
    Task<bool> DeleteQueueAsync(
        string name, string virtualHost = "/", bool force = false, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.BindAsync"/>
    Task<bool> BindAsync(
        BindingDefinition binding, bool validateOnly = false, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.UnbindAsync"/>
    Task<bool> UnbindAsync(BindingDefinition binding, CancellationToken token = default);

    /// <inheritdoc cref="ExchangeClient.ChangePoliciesAsync"/>
    Task<IReadOnlyList<PolicyEffect>> ChangePoliciesAsync(
        ChangePoliciesRequest request, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ChangePoliciesAsync)}.");
}
