namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Lists what is declared.</summary>
/// <param name="VirtualHost">Null for all.</param>
internal sealed record ListDefinitionsRequest(string? VirtualHost = null)
{
    /// <summary>Only this queue of the virtual host, with its bindings and policies.</summary>
    public string? Queue { get; init; }

    /// <summary>Sets <see cref="ExchangeDefinition.Rates"/>, which needs a call to every broker.</summary>
    public bool IncludesRates { get; init; }

    /// <summary>Adds the values of a queue's policies to <see cref="QueueDefinition.Policy"/>.</summary>
    public bool IncludesPolicyValues { get; init; }

    /// <summary>For calls within a broker: it is not serialized. Null for everything.</summary>
    internal DefinitionFilter? Filter { get; init; }
}
