using Broker.Model;

namespace Broker.Client;

/// <summary>A topic's name, id and partitions.</summary>
/// <param name="IsInternal">Whether the brokers use the topic for their own state.</param>
/// <param name="Partitions">The partitions, sorted by number.</param>
public sealed record TopicDescription(
    string Name,
    TopicId Id,
    bool IsInternal,
    IReadOnlyList<PartitionDescription> Partitions
);
