namespace Broker.Protocol.Admin.Restoring;

/// <summary>The progress of a topic's restore.</summary>
/// <param name="RemainingOffsets">Of the partitions whose leaders have reported.</param>
/// <param name="Problem">The last error, which the brokers keep retrying; null if there is none.</param>
public sealed record TopicRestoreStatus(
    string Topic, long Point, int Partitions, int FinishedPartitions, long RemainingOffsets, string? Problem);
