using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// A partition's leader in one epoch. A request names the epoch, so it fails once the log may have changed.
/// </summary>
internal sealed record Route(TopicPartition Partition, TopicId Topic, BrokerDescription Leader, int Epoch)
{
    /// <summary>The offsets that a recovery has skipped. Kafka has none.</summary>
    public OffsetGaps Gaps { get; init; } = OffsetGaps.None;

    public static FetchRequest NewFetch(int maxBytes, int maxWaitMs) =>
        new() { IsolationLevel = 1, MinBytes = 1, MaxBytes = maxBytes, MaxWaitMs = maxWaitMs };

    public void AddTo(CopyRecordsRequest request, long logStart, RecordBytes records) => request.Partitions.Add(
        new() { TopicId = Topic, Index = Partition.Partition, LogStartOffset = logStart, Records = records });

    public void AddTo(FetchRequest request, long offset, int maxBytes)
    {
        if (request.Topics is not [.., var last] || last.Topic != Partition.Topic)
            request.Topics.Add(last = new() { Topic = Partition.Topic, TopicId = Topic });
        last.Partitions.Add(new()
        {
            Partition = Partition.Partition,
            CurrentLeaderEpoch = Epoch,
            FetchOffset = offset,
            PartitionMaxBytes = maxBytes,
        });
    }
}
