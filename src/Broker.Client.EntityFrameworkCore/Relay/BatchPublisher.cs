using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Protocol;

namespace Broker.Client.EntityFrameworkCore.Relay;

/// <param name="Record">A record that failed.</param>
/// <param name="ConcernsContent">The cause is this record or one that was sent with it, and not their topic.</param>
/// <param name="Reason">The error message.</param>
internal sealed record Rejection(OutboxRecord Record, bool ConcernsContent, string Reason);

/// <summary>
/// Publishes each batch in one transaction. All relays of a database share a transactional id, and each reads rows only
/// after <see cref="OpenAsync"/> has fenced the others. A relay that was paused therefore cannot publish old records
/// after newer ones.
/// </summary>
internal sealed class BatchPublisher(BrokerClient client, ProducerOptions shared, TimeProvider clock)
{
    // These limit how long one unavailable topic delays the others.
    private static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(15);

    private IBrokerProducer<byte[], byte[]>? _producer;

    public async Task OpenAsync(string transactionalId, CancellationToken token)
    {
        if (_producer is not null)
            return;
        _producer = client.CreateProducer<byte[], byte[]>(shared with
        {
            TransactionalId = transactionalId,
            Acks = Acks.All,
            Idempotent = true,
            KeepOutboxId = true,
            DeliveryTimeout = DeliveryTimeout,
            BufferBytes = int.MaxValue, // MaxBatchBytes limits memory, so a record only ever waits for metadata.
            MaxBufferBytesPerPartition = int.MaxValue,
        });
        await _producer.InitTransactionsAsync(token).ConfigureAwait(false);
    }

    /// <summary>Null if the batch is committed. After a rejection or exception, the caller must close.</summary>
    public async Task<Rejection?> PublishAsync(List<OutboxRecord> batch, CancellationToken token)
    {
        IBrokerTransaction transaction = await _producer!.BeginTransactionAsync(token).ConfigureAwait(false);
        using CancellationTokenSource timeout = new(MetadataTimeout, clock);
        foreach (OutboxRecord row in batch)
        {
            try
            {
                await _producer.PostAsync(ToRecord(row), timeout.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (RejectionOf(row, e) is { } rejection)
            {
                return rejection;
            }
        }

        try
        {
            await transaction.CommitAsync(token).ConfigureAwait(false);
            return null;
        }
        catch (RequestException e) when (
            batch.Find(row => row.Topic == e.Partition?.Topic) is { } first && RejectionOf(first, e) is { } rejection)
        {
            return rejection;
        }
    }

    /// <summary>Aborts an open transaction.</summary>
    public ValueTask CloseAsync() => Interlocked.Exchange(ref _producer, null)?.DisposeAsync() ?? default;

    private static Rejection? RejectionOf(OutboxRecord record, Exception error) => error switch
    {
        OperationCanceledException => new(record, false, "the topic or partition does not exist, or is unreachable"),
        ArgumentException or FormatException or EndOfStreamException => new(record, true, error.Message),
        RequestException
        {
            Code: ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch
                or ErrorCode.TransactionalIdAuthorizationFailed,
        } => null,
        RequestException request => new(
            record,
            request.Code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord
                or ErrorCode.InvalidTimestamp or ErrorCode.CorruptMessage,
            error.Message),
        _ => null,
    };

    private static ProducerRecord<byte[], byte[]> ToRecord(OutboxRecord row)
    {
        List<KeyValuePair<string, byte[]?>> headers = HeaderCodec.Decode(row.Headers);
        return new(row.Topic, row.Key, row.Value)
        {
            Partition = row.Partition,
            PartitionsByGroup = OrderedGroups.FollowsId(headers),
            Headers = headers,
            Timestamp = row.Timestamp is { } timestamp ? DateTimeOffset.FromUnixTimeMilliseconds(timestamp) : null,
        };
    }
}
