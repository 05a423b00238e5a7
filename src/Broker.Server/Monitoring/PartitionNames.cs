using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Monitoring;

/// <summary>Resolves topic ids for log messages, including those of recently deleted topics. Thread-safe.</summary>
internal sealed class PartitionNames(Func<ClusterImage> current)
{
    private const int MaxDeleted = 1000;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<TopicId, string> _deleted = [];

    /// <summary>Keeps the name of a topic that leaves the image, because its replicas are deleted afterwards.</summary>
    public void Remember(TopicImage topic)
    {
        lock (_gate)
        {
            _deleted[topic.Id] = topic.Name;
            if (_deleted.Count > MaxDeleted)
                _deleted.RemoveAt(0);
        }
    }

    /// <summary>Returns a name like orders-0, or the id if the topic is unknown.</summary>
    public string Of(PartitionId partition)
    {
        string? name = current().FindTopic(partition.Topic)?.Name;
        lock (_gate)
            name ??= _deleted.GetValueOrDefault(partition.Topic);
        return name is null ? partition.ToString() : $"{name}-{partition.Index}";
    }
}
