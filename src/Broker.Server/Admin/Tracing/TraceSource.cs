using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Server.Admin.Tracing;

/// <summary>A topic or a transient queue that a trace scans.</summary>
/// <param name="Key">A topic's name. Those of transient queues sort after all of them.</param>
internal sealed record TraceSource(string Key, TopicId Id, TopicImage? Topic, QueueDeclaration? Transient)
{
    public string Name => Topic?.Name ?? Transient!.Topic;

    public int Partitions => Topic?.Partitions.Count ?? 1;

    public static TraceSource Of(TopicImage topic) => new(topic.Name, topic.Id, topic, null);

    public static TraceSource Of(QueueImage queue) => new($"~{queue.Id}", queue.Id, null, queue.Declaration);
}
