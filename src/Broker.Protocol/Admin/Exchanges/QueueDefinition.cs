using System.Text.Json;
using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>A queue as AMQP 0-9-1 declares it: with any name, and with RabbitMQ's defaults.</summary>
/// <param name="AutoDelete">It is deleted when its last consumer leaves.</param>
/// <param name="Arguments">Such as <c>x-message-ttl</c>. A later declaration must have the same ones.</param>
/// <param name="Policy">
/// Further arguments, which later declarations need not repeat, like those of a RabbitMQ policy. Of two limits, the
/// lower applies; otherwise <paramref name="Arguments"/> take precedence. A listed queue also has the values of its
/// <see cref="AppliedPolicies"/> here, for the arguments that <see cref="DeclaredPolicy"/> lacks.
/// </param>
public sealed record QueueDefinition(
    string Name,
    string VirtualHost = VirtualHostDefinition.DefaultName,
    bool Durable = true,
    bool AutoDelete = false,
    IReadOnlyDictionary<string, JsonElement>? Arguments = null,
    IReadOnlyDictionary<string, JsonElement>? Policy = null)
{
    /// <summary>Its name for other protocols; null for a transient queue. Set by the broker.</summary>
    public string? Topic { get; init; }

    /// <summary>The broker that has a transient queue in memory; otherwise null. Set by the broker.</summary>
    public int? Owner { get; init; }

    /// <summary>Whether it belongs to one connection. Set by the broker.</summary>
    public bool Exclusive { get; init; }

    /// <summary>The delayed exchange whose waiting messages it holds; otherwise null. Set by the broker.</summary>
    public string? DelayedExchange { get; init; }

    /// <summary>The part of <see cref="Policy"/> that was declared; null if all of it was. Set by the broker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, JsonElement>? DeclaredPolicy { get; init; }

    /// <summary>Null if no policy matches it. Set by the broker.</summary>
    public PolicyStatus? AppliedPolicies { get; init; }

    /// <summary>The settings that a policy can have, with their sources. Null for none. Set by the broker.</summary>
    public IReadOnlyList<EffectiveSetting>? Settings { get; init; }
}
