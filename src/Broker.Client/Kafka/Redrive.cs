using System.Globalization;
using Broker.Client.Administration;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;

namespace Broker.Client.Kafka;

/// <summary>
/// One redrive in Apache Kafka, which has no such operation. Each transaction writes a batch of records together with
/// the position in the dead-letter topic. The end offsets are fixed at the start, so records that fail again are left
/// for the next run.
/// </summary>
internal sealed class Redrive(BrokerClient client, string group, string source, RedriveOptions settings)
{
    private const int BatchRecords = 1000;
    private const int BatchBytes = 8 << 20;

    private readonly string _id = $"{group}.redrive";
    private readonly Dictionary<string, Target> _targets = [];
    private readonly List<ProducerRecord<byte[], byte[]>> _batch = [];
    private long _batchBytes;
    private long _redriven;
    private long _skipped;

    public static async Task<RedriveResult> RunAsync(
        BrokerClient client, string group, RedriveOptions options, CancellationToken token)
    {
        const string DeadLetterConfig = DeadLetterConfigs.GroupConfig;
        string failed = $"share group '{group}' can't be redriven";
        string? source = options.DeadLetterTopic
            ?? (await client.Queues.DescribeConfigsAsync(group, token).ConfigureAwait(false))
                .FirstOrDefault(config => config.Name == DeadLetterConfig)?.Value;
        if (string.IsNullOrEmpty(source))
        {
            throw new RequestException(
                ErrorCode.InvalidConfig, failed, $"it has no {DeadLetterConfig}; name the topic to redrive from");
        }

        if (source == options.TargetTopic)
            throw new RequestException(ErrorCode.InvalidRequest, failed, "the target is the dead-letter topic itself");
        return await new Redrive(client, group, source, options).RunAsync(token).ConfigureAwait(false);
    }

    private async Task<RedriveResult> RunAsync(CancellationToken token)
    {
        var producer = client.CreateProducer<byte[], byte[]>(new() { TransactionalId = _id, KeepOutboxId = true });
        await using var closesProducer = producer.ConfigureAwait(false);
        var consumer = client.CreateConsumer<byte[], byte[]>(new() { GroupId = _id, AutoCommit = false });
        await using var closesConsumer = consumer.ConfigureAwait(false);
        try
        {
            bool isComplete = await CopyAsync(consumer, producer, token).ConfigureAwait(false);
            return new(source, _redriven, _skipped, isComplete);
        }
        catch (RequestException e)
        {
            bool isFenced = e.Code is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch;
            throw Stopped(e.Code, isFenced ? "another redrive of this group has started" : e.Message, e);
        }
        catch (OperationCanceledException e) when (!token.IsCancellationRequested)
        {
            throw Stopped(ErrorCode.RequestTimedOut, $"topic '{source}' is unavailable", e);
        }
    }

    private RequestException Stopped(ErrorCode code, string cause, Exception inner) => new(
        code,
        $"the redrive of group '{group}' stopped after {CountText.Of(_redriven, "record")}",
        cause.Replace($" ({ErrorText.NameOf(code)})", "", StringComparison.Ordinal),
        inner);

    private async Task<bool> CopyAsync(
        IBrokerConsumer<byte[], byte[]> consumer, IBrokerProducer<byte[], byte[]> producer, CancellationToken token)
    {
        TopicDescription topic = await client.Admin.DescribeTopicAsync(source, token).ConfigureAwait(false);
        TopicPartition[] partitions = [.. topic.Partitions.Select(each => new TopicPartition(source, each.Index))];

        // Fences an earlier run before its position is read.
        if (!settings.DryRun)
            await producer.InitTransactionsAsync(token).ConfigureAwait(false);
        var ends = await client.Partitions
            .ListOffsetsAsync(partitions, StartPosition.Latest, Isolation.ReadCommitted, token).ConfigureAwait(false);
        await consumer.AssignAsync(partitions, token).ConfigureAwait(false);

        using CancellationTokenSource stalled = new(client.Options.OperationTimeout, client.Options.Clock);
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(token, stalled.Token);
        await foreach (var record in consumer.ReadUntilAsync(ends, reading.Token).ConfigureAwait(false))
        {
            stalled.CancelAfter(client.Options.OperationTimeout);
            if (DeadLetter.From(record.Headers) is not { } origin || origin.Group != group || IsOriginOnly(record))
            {
                _skipped++;
                continue;
            }

            if (_redriven == settings.MaxRecords)
                return false;
            await AddAsync(record, origin, token).ConfigureAwait(false);
            bool isLast = _redriven + _batch.Count == settings.MaxRecords;
            if (isLast || _batch.Count == BatchRecords || _batchBytes >= BatchBytes)
                await CommitAsync(consumer, producer, token).ConfigureAwait(false);
        }

        if (_batch.Count + _skipped > 0)
            await CommitAsync(consumer, producer, token).ConfigureAwait(false);
        return true;
    }

    private static bool IsOriginOnly(ConsumedRecord<byte[], byte[]> record) =>
        record.Headers.Any(header => header.Key == QueueHeaders.DeadLetterOmitted);

    private async Task AddAsync(ConsumedRecord<byte[], byte[]> record, DeadLetter origin, CancellationToken token)
    {
        string topic = settings.TargetTopic ?? origin.Partition.Topic;
        if (!_targets.TryGetValue(topic, out Target? target))
            _targets[topic] = target = await DescribeAsync(topic, origin, token).ConfigureAwait(false);

        // By default a share group also delivers aborted records, so fail before sending any that would be aborted.
        KeyValuePair<string, byte[]?>[] headers =
            [.. record.Headers.Where(h => !DeadLetterOrigin.IsAddedHeader(h.Key))];
        int bytes = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0)
            + headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0));
        if (bytes + RecordBatchLayout.HeaderSize > target.MaxBytes)
        {
            throw new RequestException(
                ErrorCode.MessageTooLarge,
                $"{record.Partition} has {bytes} bytes at offset {record.Offset}",
                $"raise max.message.bytes of topic '{topic}'");
        }

        bool keepsPartition = topic == origin.Partition.Topic && origin.Partition.Partition < target.Partitions;
        _batchBytes += bytes;
        _batch.Add(new(topic, record.Key, record.Value)
        {
            Partition = keepsPartition ? origin.Partition.Partition : null,
            Headers = headers,
        });
    }

    private async Task<bool> ReadsOriginAsync(DeadLetter origin, CancellationToken token)
    {
        IEnumerable<TopicPartition> read;
        if (origin.Reason == DeadLetterOrigin.HandlerReason)
        {
            var found = await client.Groups.DescribeAsync(group, token).ConfigureAwait(false);
            read = found.Progress.Select(each => each.Partition)
                .Concat(found.Members.SelectMany(member => member.Assigned ?? []));
        }
        else
        {
            read = (await client.Queues.ListOffsetsAsync(group, token).ConfigureAwait(false)).Select(p => p.Partition);
        }

        return read.Any(partition => partition.Topic == origin.Partition.Topic);
    }

    private async Task<Target> DescribeAsync(string topic, DeadLetter origin, CancellationToken token)
    {
        if (settings.TargetTopic is null)
        {
            // Any writer of the dead-letter topic can forge the headers, and the copy is written as the caller.
            if (!await ReadsOriginAsync(origin, token).ConfigureAwait(false))
            {
                throw new RequestException(
                    ErrorCode.UnknownTopicOrPartition,
                    $"a dead letter is from topic '{topic}', which the group does not read",
                    "name a target topic");
            }
        }

        int partitions = (await client.Admin.DescribeTopicAsync(topic, token).ConfigureAwait(false)).Partitions.Count;
        try
        {
            var all = await client.Configs.DescribeAsync(ConfigResourceType.Topic, topic, token).ConfigureAwait(false);
            string? limit = all.FirstOrDefault(config => config.Name == "max.message.bytes")?.Value;
            return new(partitions, int.TryParse(limit, CultureInfo.InvariantCulture, out int max) ? max : null);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            return new(partitions, null);
        }
    }

    private async Task CommitAsync(
        IConsumerControl consumer, IBrokerProducer<byte[], byte[]> producer, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        if (!settings.DryRun)
        {
            // Cancellation waits for the transaction, because aborted records would be delivered twice.
            var transaction = await producer.BeginTransactionAsync(consumer, token).ConfigureAwait(false);
            await using var aborts = transaction.ConfigureAwait(false);
            await producer.SendBatchAsync([.. _batch], CancellationToken.None).ConfigureAwait(false);
            await transaction.CommitAsync(CancellationToken.None).ConfigureAwait(false);
        }

        (_redriven, _batchBytes) = (_redriven + _batch.Count, 0);
        _batch.Clear();
    }

    private sealed record Target(int Partitions, int? MaxBytes);
}
