using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>The cluster's topic metadata that assignors use. Thread-safe.</summary>
/// <param name="shapes">By name, in ordinal order.</param>
/// <param name="racksOf">Returns the known racks of a partition's replicas.</param>
internal sealed class KnownTopics(
    IReadOnlyDictionary<string, TopicShape> shapes, Func<PartitionId, IReadOnlyList<string>> racksOf)
{
    private volatile Difference? _lastDifference;

    /// <summary>The same instance until a topic is created, deleted or given more partitions.</summary>
    public IReadOnlyDictionary<string, TopicShape> Shapes { get; } = shapes;

    public IReadOnlyList<string> RacksOf(PartitionId partition) => racksOf(partition);

    /// <summary>The topics whose whole name matches. Internal topics must be subscribed to by name.</summary>
    /// <param name="candidates">The topics to test; null for all.</param>
    public IReadOnlyList<string> Matching(string pattern, IEnumerable<string>? candidates = null)
    {
        string[] names = [.. (candidates ?? Shapes.Keys).Where(static topic => !InternalTopics.IsInternal(topic))];
        return [.. names.Where(TopicPattern.MatcherOf(pattern, names.Length))];
    }

    /// <summary>The topics that are new or have another shape. The groups of a broker share the result.</summary>
    public IReadOnlyList<string> ChangedSince(IReadOnlyDictionary<string, TopicShape> earlier)
    {
        if (_lastDifference is { } last && ReferenceEquals(last.Earlier, earlier))
            return last.Topics;

        IReadOnlyList<string> changed = RecordedSince(earlier) ?? CompareWith(earlier);
        _lastDifference = new(earlier, changed);
        return changed;
    }

    private List<string>? RecordedSince(IReadOnlyDictionary<string, TopicShape> earlier) =>
        (Shapes as TopicShapes)?.LastChange?.TopicsSince((earlier as TopicShapes)?.LastChange)
            ?.Where(Shapes.ContainsKey).ToList();

    // After a snapshot, or when the chain of changes has started again.
    private List<string> CompareWith(IReadOnlyDictionary<string, TopicShape> earlier)
    {
        List<string> changed = [];
        using IEnumerator<KeyValuePair<string, TopicShape>> old = earlier.GetEnumerator();
        bool hasOld = old.MoveNext();
        foreach ((string name, TopicShape shape) in Shapes)
        {
            while (hasOld && string.CompareOrdinal(old.Current.Key, name) < 0)
                hasOld = old.MoveNext();
            if (!hasOld || old.Current.Key != name || old.Current.Value != shape)
                changed.Add(name);
        }

        return changed;
    }

    private sealed record Difference(IReadOnlyDictionary<string, TopicShape> Earlier, IReadOnlyList<string> Topics);
}
