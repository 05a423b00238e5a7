using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>A request to add partitions to a topic.</summary>
/// <param name="Total">The partition count afterwards.</param>
/// <param name="Assignments">
/// The replicas of each new partition, preferred leader first; empty for automatic placement.
/// </param>
internal sealed record PartitionsWish(string Topic, int Total, ImmutableArray<ImmutableArray<BrokerId>> Assignments)
{
    /// <summary>Whether an ordered share group other than a queue's own may read the topic.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOrderedReaders { get; init; }

    /// <summary>The user to charge the topic to.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Principal { get; init; }
}
