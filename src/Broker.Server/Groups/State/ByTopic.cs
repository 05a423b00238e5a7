using Broker.Model;

namespace Broker.Server.Groups.State;

/// <summary>Orders partitions by topic name (ordinal), and then by index.</summary>
internal sealed class ByTopic : IComparer<TopicPartition>
{
    public static readonly ByTopic Order = new();

    public int Compare(TopicPartition one, TopicPartition other)
    {
        int topics = string.CompareOrdinal(one.Topic, other.Topic);
        return topics != 0 ? topics : one.Partition.CompareTo(other.Partition);
    }
}
