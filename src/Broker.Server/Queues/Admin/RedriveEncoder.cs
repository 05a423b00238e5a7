using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Partitions.Reading;
using Broker.Server.Routing;
using Broker.Server.Routing.Writing;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Restores a dead letter's original record. One that is too large for its topic is compressed, as its producer must
/// have done. Thread-safe.
/// </summary>
internal sealed class RedriveEncoder(
    IClusterView cluster, LiveOptions options, DiskReads decompression, TimeProvider time)
{
    /// <summary>The reason of a letter that has only the headers of a dead-letter exchange.</summary>
    public const string ThroughExchange = "x-death";

    public static long SizeOf(OutgoingRecord record) => record.Batch?.Length
        ?? RecordBatchBuilder.MaxSizeOf(record.Key?.Length ?? 0, record.Value?.Length ?? 0, record.Headers);

    /// <exception cref="AdminException">The record does not fit the target, or that is deleted.</exception>
    public async Task<OutgoingRecord> EncodeAsync(
        Destination source, IncomingRecord letter, DeadLetterOrigin origin, Destination target)
    {
        ClusterImage image = cluster.Image;
        TopicImage topic = image.FindTopic(target.Id)
            ?? throw new AdminException(ErrorCode.UnknownTopicOrPartition, $"Topic '{target.Name}' was deleted.");
        List<KeyValuePair<string, byte[]?>> headers = RedriveBatch.HeadersOf(letter);
        headers.RemoveAll(header => DeadLetterOrigin.IsAddedHeader(header.Key));
        List<KeyValuePair<string, byte[]?>> marks =
            options.Own.Groups.Share.For(topic.Name, image).Deduplicates ? [new(QueueHeaders.Redriven, null)] : [];
        if (!headers.Exists(header => header.Key == QueueHeaders.Redriven))
            headers.InsertRange(0, marks);
        ReadOnlyMemory<byte>? key = letter.Large?.Key is { } large ? large.AsMemory() : letter.Key;
        var record = new OutgoingRecord(key, letter.Value) { Headers = headers };
        int partition = origin.Partition.Partition;
        if (origin.Reason == ThroughExchange && letter.Large is null)
        {
            record = DeathHistory.Restore(letter, image.Topology.MessageKey, topic.Name != origin.Partition.Topic);
        }
        else if (topic.Name == origin.Partition.Topic && partition < topic.Partitions.Count
            && !new RecordPlacement(image, topic).HasMovedFrom(record, partition))
        {
            record = record with { Partition = partition };
        }

        BrokerOptions current = options.At(image);
        int maxBytes = current.Topics.Configs.SettingsOf(topic).MaxMessageBytes;
        if (letter.Large is null
            && SizeOf(record) + RecordBatchLayout.HeaderSize <= Math.Min(maxBytes, current.Resources.MaxBatchBytes))
        {
            return record;
        }

        byte[]? batch =
            await decompression.RunAsync(() => Pack(record, letter.Large, marks, maxBytes, current.Resources));
        return batch is not null
            ? record with { Batch = batch }
            : throw new AdminException(
                ErrorCode.MessageTooLarge,
                $"{source.Name}-{letter.Partition} has {letter.Large?.Length ?? SizeOf(record)} bytes at offset "
                + $"{letter.Offset}: raise max.message.bytes of topic '{topic.Name}'");
    }

    private byte[]? Pack(
        OutgoingRecord record, LargeRecord? large, List<KeyValuePair<string, byte[]?>> marks, int maxBytes,
        ResourceLimits limits)
    {
        (long now, int bufferBytes) = (time.GetUtcNow().ToUnixTimeMilliseconds(), 2 * limits.DecompressionBytes);
        int preferred = Math.Min(maxBytes, limits.MaxBatchBytes);
        byte[]? plain = null;
        if (large is null)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(now, record.Key, record.Value, record.Headers);
            plain = builder.Build().ToArray();
            if (plain.Length <= preferred)
                return plain;
            (large, marks) = (new(plain, 0, bufferBytes), []);
        }

        // The target's leader may have a larger heap than this broker.
        return large.ToBatch(now, static name => DeadLetterOrigin.IsAddedHeader(name) ? null : name, marks, preferred)
            ?? (plain?.Length <= maxBytes ? plain : null);
    }
}
