using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Monitoring;

/// <summary>Resolves topic ids for log messages, including those of recently deleted topics. Thread-safe.</summary>
internal sealed class PartitionNames(Func<ClusterImage> current)
{
    private const int MaxDeleted = 1000;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<TopicId, string> _deleted = [];
    private ClusterImage _seen = ClusterImage.Empty;

    /// <summary>Call after each metadata change: replicas are deleted after their topic has left the image.</summary>
    public void Update()
    {
        ClusterImage image = current();
        lock (_gate)
        {
            if (image.DeletedTopics != _seen.DeletedTopics)
            {
                foreach (TopicImage topic in _seen.Topics.Values.Where(topic => image.FindTopic(topic.Id) is null))
                    _deleted[topic.Id] = topic.Name;
                while (_deleted.Count > MaxDeleted)
                    _deleted.RemoveAt(0);
            }

            _seen = image;
        }
    }

    /// <summary>Returns a name like orders-0, or the id if the topic is unknown.</summary>
    public string Of(PartitionId partition)
    {
        string? name = current().FindTopic(partition.Topic)?.Name;
        lock (_gate)
            name ??= _seen.FindTopic(partition.Topic)?.Name ?? _deleted.GetValueOrDefault(partition.Topic);
        return name is null ? partition.ToString() : $"{name}-{partition.Index}";
    }
}
