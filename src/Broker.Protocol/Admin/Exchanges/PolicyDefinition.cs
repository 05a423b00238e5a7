using System.Text.Json;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>Settings for the existing and later queues and exchanges whose names match, as in RabbitMQ.</summary>
/// <param name="Pattern">A regular expression, which may match any part of a name.</param>
/// <param name="Definition">Such as <c>message-ttl</c> or <c>dead-letter-exchange</c>.</param>
/// <param name="ApplyTo">
/// <c>all</c>, <c>queues</c>, <c>classic_queues</c>, <c>quorum_queues</c>, <c>streams</c> or <c>exchanges</c>.
/// </param>
/// <param name="Priority">Of the matching policies, only the one with the highest priority applies.</param>
/// <param name="IsOperator">An operator policy applies as well, and only a lower limit overrides it.</param>
public sealed record PolicyDefinition(
    string Name,
    string Pattern,
    IReadOnlyDictionary<string, JsonElement> Definition,
    string VirtualHost = VirtualHostDefinition.DefaultName,
    string ApplyTo = "all",
    int Priority = 0,
    bool IsOperator = false);
