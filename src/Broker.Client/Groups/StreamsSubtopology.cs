namespace Broker.Client.Groups;

/// <summary>The topics of one part of a Kafka Streams topology. Brokers do not know its output topics.</summary>
internal sealed record StreamsSubtopology(
    string Id,
    IReadOnlyList<string> SourceTopics,
    IReadOnlyList<string> RepartitionSourceTopics,
    IReadOnlyList<string> RepartitionSinkTopics,
    IReadOnlyList<string> ChangelogTopics);
