using System.Text.RegularExpressions;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>The cluster's topic metadata that assignors use. Immutable.</summary>
/// <param name="shapes">By name, in ordinal order.</param>
/// <param name="racksOf">Returns the known racks of a partition's replicas.</param>
internal sealed class KnownTopics(
    IReadOnlyDictionary<string, TopicShape> shapes, Func<PartitionId, IReadOnlyList<string>> racksOf)
{
    /// <summary>The same instance until a topic is created, deleted or given more partitions.</summary>
    public IReadOnlyDictionary<string, TopicShape> Shapes { get; } = shapes;

    public IReadOnlyList<string> RacksOf(PartitionId partition) => racksOf(partition);

    /// <summary>The topics whose whole name matches. Internal topics must be subscribed to by name.</summary>
    public IReadOnlyList<string> Matching(string pattern) => TopicPattern.TryParse(pattern, out Regex? parsed)
        ? [.. Shapes.Keys.Where(topic => !InternalTopics.IsInternal(topic) && parsed.IsMatch(topic))]
        : [];
}
