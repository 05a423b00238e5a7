using Broker.Model;

namespace Broker.Client.Administration;

/// <summary>A transaction at its coordinator. The start time is null if the id has not begun one.</summary>
public sealed record TransactionDescription(
    string Id,
    string State,
    ProducerId ProducerId,
    short ProducerEpoch,
    TimeSpan Timeout,
    DateTimeOffset? StartTime,
    IReadOnlyList<TopicPartition> Partitions);
