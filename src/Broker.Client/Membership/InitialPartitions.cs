using Broker.Client.Metadata;
using Broker.Model;

namespace Broker.Client.Membership;

/// <summary>
/// How many partitions each topic had when the group began to read it. <see cref="OffsetResetPolicy.Latest"/> applies
/// only to those: every record of a later partition is newer than the group. Thread-safe.
/// </summary>
internal sealed class InitialPartitions
{
    private readonly Lock _lock = new();
    private Dictionary<string, (TopicId? Id, int Count)> _topics = [];

    public int? CountOf(string topic)
    {
        lock (_lock)
            return _topics.TryGetValue(topic, out var known) ? known.Count : null;
    }

    public bool IsAddedLater(TopicPartition partition) => partition.Partition >= CountOf(partition.Topic);

    /// <summary>Records the subscribed topics. One that is created under a subscription starts with none.</summary>
    public void Observe(string[] topics, ClusterSnapshot cluster, bool isNewSubscription)
    {
        lock (_lock)
            _topics = topics.ToDictionary(topic => topic, Initial);

        (TopicId?, int) Initial(string topic)
        {
            TopicSnapshot? now = cluster.Topics.GetValueOrDefault(topic);
            if (_topics.TryGetValue(topic, out var known))
                return now is null || now.Id == known.Id ? known : (now.Id, 0);
            return (now?.Id, isNewSubscription ? now?.Leaders.Length ?? 0 : 0);
        }
    }

    /// <summary>Applies what earlier members saw, given all of the group's offsets of some topics.</summary>
    public void Learn(IEnumerable<PartitionOffset> committed)
    {
        foreach (var topic in committed.GroupBy(each => each.Partition.Topic))
        {
            // Other clients and offset resets record no count. Their offsets imply one if they have no gap.
            int? count = topic.Min(each => CommitMetadata.Parse(each.Metadata, each.Offset).InitialPartitions)
                ?? (topic.Max(each => each.Partition.Partition) + 1 == topic.Count() ? topic.Count() : null);
            lock (_lock)
            {
                if (_topics.TryGetValue(topic.Key, out var known) && count < known.Count)
                    _topics[topic.Key] = (known.Id, count.Value);
            }
        }
    }
}
