using System.Text.Json;
using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>An exchange, which routes messages to queues, topics and other exchanges.</summary>
/// <param name="Type">
/// <c>direct</c>, <c>fanout</c>, <c>topic</c>, <c>headers</c>, <c>x-delayed-message</c> or <c>x-consistent-hash</c>.
/// </param>
/// <param name="Durable">Later declarations must match it. Every exchange survives a restart.</param>
/// <param name="AutoDelete">It is deleted with the last binding of which it is the source.</param>
/// <param name="Internal">Clients cannot publish to it.</param>
/// <param name="Arguments">Such as <c>alternate-exchange</c>.</param>
public sealed record ExchangeDefinition(
    string Name,
    string Type,
    string VirtualHost = VirtualHostDefinition.DefaultName,
    bool Durable = true,
    bool AutoDelete = false,
    bool Internal = false,
    IReadOnlyDictionary<string, JsonElement>? Arguments = null)
{
    /// <summary>One of the <c>amq.*</c> exchanges that every virtual host has. Set by the broker.</summary>
    public bool IsBuiltIn { get; init; }

    /// <summary>Null if no policy matches it. Set by the broker.</summary>
    public PolicyStatus? AppliedPolicies { get; init; }

    /// <summary>The settings that a policy can have, with their sources. Null for none. Set by the broker.</summary>
    public IReadOnlyList<EffectiveSetting>? Settings { get; init; }

    /// <summary>Null unless they were requested, and all running brokers reported them. Set by the broker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExchangeRates? Rates { get; init; }
}
