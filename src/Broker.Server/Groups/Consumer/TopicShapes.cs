using System.Collections;
using System.Collections.Immutable;
using Broker.Metadata;

namespace Broker.Server.Groups.Consumer;

/// <summary>Presents an image's topics as their shapes, without copying them. Immutable.</summary>
internal sealed class TopicShapes(ImmutableSortedDictionary<string, TopicImage> topics, TopicChange? lastChange = null)
    : IReadOnlyDictionary<string, TopicShape>
{
    public TopicChange? LastChange => lastChange;

    public int Count => topics.Count;

    public IEnumerable<string> Keys => topics.Keys;

    public IEnumerable<TopicShape> Values => topics.Values.Select(ShapeOf);

    public TopicShape this[string key] => ShapeOf(topics[key]);

    public bool ContainsKey(string key) => topics.ContainsKey(key);

    public bool TryGetValue(string key, out TopicShape value)
    {
        value = topics.TryGetValue(key, out TopicImage? topic) ? ShapeOf(topic) : default;
        return topic is not null;
    }

    public IEnumerator<KeyValuePair<string, TopicShape>> GetEnumerator() =>
        topics.Values.Select(topic => KeyValuePair.Create(topic.Name, ShapeOf(topic))).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static TopicShape ShapeOf(TopicImage topic) => new(topic.Id, topic.Partitions.Count);
}
