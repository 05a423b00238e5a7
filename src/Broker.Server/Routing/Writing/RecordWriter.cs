using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Routing.Calls;

namespace Broker.Server.Routing.Writing;

/// <summary>Distributes the records of a session or transaction among partition writers. Thread-safe.</summary>
/// <param name="seed">Selects the partition of records without a key.</param>
internal sealed class RecordWriter(
    LeaderCalls leaders, CallerAccess access, IProducerSource producers, LiveOptions options, uint seed)
{
    private const int MaxBatchBytes = 512 << 10;

    private readonly Dictionary<PartitionId, PartitionWriter> _active = [];

    /// <summary>Guards the active writers and their queues.</summary>
    public Lock Gate { get; } = new();

    public Task<ProduceResult[]> WriteAsync(Destination destination, IReadOnlyList<OutgoingRecord> records)
    {
        (TopicImage? topic, RouteError? error) = access.Find(destination, AclOperation.Write);
        if (topic is null || records.Count == 0)
            return Task.FromResult(WriteRequest.Failed(records.Count, error!));

        long now = leaders.Deadlines.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var request = new WriteRequest(records, now, leaders.Deadlines.After(access.Caller.Timeout));
        var placement = new RecordPlacement(leaders.Cluster.Image, topic);
        List<PartitionWriter> touched = [];
        lock (Gate)
        {
            int? sticky = null;
            for (int i = 0; i < records.Count; i++)
            {
                OutgoingRecord record = records[i];
                int index = record.Partition ?? placement.PartitionOf(record) ?? (sticky ??= StickyPartition(topic));
                int bytes = SizeOf(record);
                if (Rejection(topic, index, bytes) is { } rejection)
                    request.Complete(i, new ProduceResult(index, -1, rejection));
                else if (WriterOf(new(topic.Id, index)) is var writer && writer.Add(new(request, i, bytes)))
                    touched.Add(writer);
            }
        }

        touched.ForEach(static writer => writer.Signal());
        return request.Done;
    }

    /// <summary>Call it under <see cref="Gate"/>, once the partition's writer has nothing left to do.</summary>
    public void Remove(PartitionId partition) => _active.Remove(partition);

    /// <summary>How many bytes of records a batch of the topic may have.</summary>
    public int BatchBytesOf(TopicImage topic) =>
        Math.Min(options.At(leaders.Cluster.Image).Topics.Configs.SettingsOf(topic).MaxMessageBytes, MaxBatchBytes)
        - RecordBatchLayout.HeaderSize;

    /// <summary>A finished batch counts as a full one, so that no other record joins it.</summary>
    private static int SizeOf(OutgoingRecord record) => record.Batch is { } batch
        ? Math.Max(batch.Length, MaxBatchBytes)
        : RecordBatchBuilder.MaxSizeOf(record.Key?.Length ?? 0, record.Value?.Length ?? 0, record.Headers);

    private static RouteError? Rejection(TopicImage topic, int index, int bytes) =>
        (uint)index >= topic.Partitions.Count
            ? new(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic.Name}' has no partition {index}.")
        : bytes > ResourceLimits.Unlimited.MaxBatchBytes
            ? new(ErrorCode.MessageTooLarge, $"The record has {bytes} bytes, more than any max.message.bytes allows.")
        : null;

    private PartitionWriter WriterOf(PartitionId partition) =>
        _active.TryGetValue(partition, out PartitionWriter? writer)
            ? writer
            : _active[partition] = new PartitionWriter(this, partition, leaders, access.Authorized, producers);

    /// <summary>Records in flight keep the session on their partition, so an election does not reorder them.</summary>
    private int StickyPartition(TopicImage topic)
    {
        int count = topic.Partitions.Count;
        for (int i = 0; i < count; i++)
        {
            int index = (int)((seed + i) % count);
            if (_active.ContainsKey(new(topic.Id, index)) || !leaders.Cluster.IsOffline(topic, index))
                return index;
        }

        return (int)(seed % count);
    }
}
