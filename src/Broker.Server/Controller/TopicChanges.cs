using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>Collects the topics whose replicas or configs have changed. Not thread-safe.</summary>
internal sealed class TopicChanges
{
    private const int MaxTopics = 10_000;

    private HashSet<TopicId>? _topics;

    /// <summary>Returns whether the records change any topic.</summary>
    /// <param name="records">Null if any topic may have changed, as when a snapshot is loaded.</param>
    public bool Add(IReadOnlyList<MetadataRecord>? records)
    {
        bool isAll = records is null || records.Any(record => record is BrokerConfigsChanged or TopicRestoreChanged)
            || records.Any(record => record is StaticSettingsReported or BrokerUnregistered or OffsetGapsRestored);
        TopicId[] topics = [.. records?.SelectMany(TopicsOf) ?? []];
        _topics?.UnionWith(topics);
        if (isAll || _topics?.Count > MaxTopics)
            _topics = null;
        return isAll || topics.Length > 0;
    }

    /// <summary>The topics that changed since the last call; null if any may have.</summary>
    public IReadOnlySet<TopicId>? Take()
    {
        (HashSet<TopicId>? taken, _topics) = (_topics, []);
        return taken;
    }

    private static IEnumerable<TopicId> TopicsOf(MetadataRecord record) => record switch
    {
        TopicCreated created => [created.Topic],
        TopicDeleted deleted => [deleted.Topic],
        TopicConfigsChanged changed => [changed.Topic],
        TopicOriginChanged changed => [changed.Topic],
        PartitionsAdded added => [added.Topic],
        PartitionsReassigned moves => moves.Partitions.Select(each => each.Topic),
        ReassignmentsFinished moves => moves.Partitions.Select(each => each.Topic),
        _ => [],
    };
}
