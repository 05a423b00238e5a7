using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Protecting;

/// <summary>Data that a change discards.</summary>
/// <param name="Config">The config that causes it; null for a deletion or purge.</param>
public sealed record DiscardedData(string Description, string? Config = null)
{
    /// <summary>For a deletion: the data belongs to another resource, whose messages lose their route.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSideEffect { get; init; }
}
