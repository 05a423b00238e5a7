using System.Collections;
using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>A sorted set of partitions. Immutable, and compared by content.</summary>
internal sealed class PartitionSet : IEquatable<PartitionSet>, IReadOnlyCollection<PartitionId>
{
    public static readonly PartitionSet Empty = new([]);

    private readonly PartitionId[] _sorted;

    private PartitionSet(PartitionId[] sorted) => _sorted = sorted;

    public int Count => _sorted.Length;

    public static PartitionSet Of(IEnumerable<PartitionId> partitions)
    {
        PartitionId[] sorted = [.. partitions.Distinct().Order()];
        return sorted.Length == 0 ? Empty : new PartitionSet(sorted);
    }

    /// <summary>Builds a set from the per-topic lists of messages and records.</summary>
    public static PartitionSet Of(IEnumerable<(TopicId Topic, List<int> Partitions)> topics) =>
        Of(topics.SelectMany(topic => topic.Partitions.Select(index => new PartitionId(topic.Topic, index))));

    public IEnumerable<IGrouping<TopicId, int>> ByTopic() => _sorted.GroupBy(each => each.Topic, each => each.Index);

    public bool Contains(PartitionId partition) => Array.BinarySearch(_sorted, partition) >= 0;

    public bool Overlaps(PartitionSet other) => Array.Exists(_sorted, other.Contains);

    public bool IsWithin(PartitionSet other) => Array.TrueForAll(_sorted, other.Contains);

    public PartitionSet And(PartitionSet other) => Where(other.Contains);

    public PartitionSet Except(PartitionSet other) => Where(each => !other.Contains(each));

    public PartitionSet With(PartitionSet other) => other.Count == 0 ? this : Of(_sorted.Concat(other._sorted));

    public PartitionSet Where(Predicate<PartitionId> isWanted)
    {
        PartitionId[] left = Array.FindAll(_sorted, isWanted);
        return left.Length == _sorted.Length ? this : left.Length == 0 ? Empty : new PartitionSet(left);
    }

    public bool Equals(PartitionSet? other) =>
        ReferenceEquals(this, other) || (other is not null && _sorted.AsSpan().SequenceEqual(other._sorted));

    public override bool Equals(object? obj) => Equals(obj as PartitionSet);

    public override int GetHashCode() => _sorted.Length;

    public IEnumerator<PartitionId> GetEnumerator() => ((IEnumerable<PartitionId>)_sorted).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => string.Join(' ', _sorted);
}
