using System.Text.Json;

namespace Broker.Protocol.Admin.Exchanges;

/// <summary>The policies that a queue or exchange has.</summary>
/// <param name="Definition">Both definitions, merged. Arguments can override them.</param>
public sealed record PolicyStatus(
    string? Policy, string? OperatorPolicy, IReadOnlyDictionary<string, JsonElement> Definition);
