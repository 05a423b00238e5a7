namespace Broker.Protocol.Admin.Exchanges;

/// <summary>What the caller may describe, sorted by virtual host and name.</summary>
/// <param name="Exchanges">Without the default exchanges.</param>
/// <param name="Queues">Only the declared ones. Bindings may also lead to other queues.</param>
public sealed record TopologyDefinitions(
    IReadOnlyList<VirtualHostDefinition> VirtualHosts,
    IReadOnlyList<ExchangeDefinition> Exchanges,
    IReadOnlyList<QueueDefinition> Queues,
    IReadOnlyList<BindingDefinition> Bindings)
{
    /// <summary>The policies and operator policies.</summary>
    public IReadOnlyList<PolicyDefinition> Policies { get; init; } = [];
}
