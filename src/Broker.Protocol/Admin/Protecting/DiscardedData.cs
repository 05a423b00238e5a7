using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Protecting;

/// <summary>Data that a change discards.</summary>
/// <param name="Config">The config that causes it; null for a deletion or purge.</param>
public sealed record DiscardedData(string Description, string? Config = null)
{
    /// <summary>
    /// For a deletion: the data belongs to another resource, whose messages lose their route. Null from a broker of
    /// 1.4.0.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsSideEffect { get; init; }
}
