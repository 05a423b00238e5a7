using System.Buffers;
using System.Runtime.ExceptionServices;
using Broker.Client.Producing;
using Broker.Client.Serialization;

namespace Broker.Client.Typed;

internal sealed class TypedProducer<TKey, TValue>(
    ISerde<TKey> keySerde, ISerde<TValue> valueSerde, Producer producer, bool ownsProducer)
    : IBrokerProducer<TKey, TValue>
{
    private const int MaxKeptScratch = 1 << 20;

    // Taken while in use, because a serializer or a log sink may itself send records.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _scratch;

    public Task<RecordPosition> SendAsync(string topic, TKey? key, TValue? value, CancellationToken token = default) =>
        SendAsync(new(topic, key, value), token);

    public Task<RecordPosition> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default)
    {
        TaskCompletionSource<RecordPosition> ack = OutgoingRecord.NewAck();
        Admit(record, ack, isPosted: false, token, out _);
        return ack.Task.WaitAsync(token);
    }

    public ValueTask PostAsync(string topic, TKey? key, TValue? value, CancellationToken token = default) =>
        PostAsync(new(topic, key, value), token);

    public ValueTask PostAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default)
    {
        // A transaction's commit reports its records, and its abort fails them on purpose.
        if (PostedRecords.Current is { } posted && !producer.IsTransactional)
        {
            TaskCompletionSource<RecordPosition> ack = OutgoingRecord.NewAck();
            ProducerBatch? batch = Admit(record, ack, isPosted: false, token, out Task<ProducerBatch>? waiting);
            return TrackAsync(posted, batch is null ? new(waiting!) : new(batch), ack.Task);
        }

        return Admit(record, null, isPosted: true, token, out Task<ProducerBatch>? later) is null
            ? new(later!)
            : default;
    }

    public Task SendBatchAsync(ReadOnlySpan<ProducerRecord<TKey, TValue>> records, CancellationToken token = default)
    {
        HashSet<ProducerBatch> batches = [];
        List<Task<ProducerBatch>> waiting = [];
        foreach (ref readonly ProducerRecord<TKey, TValue> record in records)
        {
            if (Admit(record, null, isPosted: false, token, out Task<ProducerBatch>? later) is { } batch)
                batches.Add(batch);
            else
                waiting.Add(later!);
        }

        return AwaitBatchesAsync(batches, waiting, token);
    }

    public async Task FlushAsync(CancellationToken token = default)
    {
        Exception? earlier = producer.Queues.LastPostError;
        await producer.FlushAsync(token).ConfigureAwait(false);
        await ThrowPostErrorAsync(token).ConfigureAwait(false);

        // A concurrent flush has taken the error, but the records may have been this caller's.
        if (producer.Queues.LastPostError is { } during && during != earlier)
            ExceptionDispatchInfo.Throw(during);
    }

    public Task InitTransactionsAsync(CancellationToken token = default) => producer.InitTransactionsAsync(token);

    public Task<IBrokerTransaction> BeginTransactionAsync(CancellationToken token = default) =>
        producer.BeginTransactionAsync(token);

    public Task<IBrokerTransaction> BeginTransactionAsync(
        IConsumerControl consumer, CancellationToken token = default) =>
        producer.BeginTransactionAsync(consumer, token);

    public IBrokerProducer<TOtherKey, TOtherValue> As<TOtherKey, TOtherValue>(
        ISerde<TOtherKey>? keys = null, ISerde<TOtherValue>? values = null) =>
        new TypedProducer<TOtherKey, TOtherValue>(
            keys ?? Serdes.For<TOtherKey>(), values ?? Serdes.For<TOtherValue>(), producer, ownsProducer: false);

    public async ValueTask DisposeAsync()
    {
        if (!ownsProducer)
            return;
        await producer.DisposeAsync().ConfigureAwait(false);
        await ThrowPostErrorAsync(CancellationToken.None).ConfigureAwait(false);
    }

    private static void ThrowIfAny(Exception? error)
    {
        if (error is not null)
            ExceptionDispatchInfo.Throw(error);
    }

    private async ValueTask TrackAsync(PostedRecords posted, ValueTask<ProducerBatch> admitted, Task ack) =>
        posted.Add(producer.Queues, await admitted.ConfigureAwait(false), ack);

    private async Task ThrowPostErrorAsync(CancellationToken token)
    {
        if (PostedRecords.Current is { } posted)
            await posted.ConfirmAsync(producer.Queues, token).ConfigureAwait(false);
        ThrowIfAny(producer.Queues.TakePostError());
    }

    private ReadOnlyMemory<byte>? Serialize<T>(
        ISerde<T> serde, T? value, ArrayBufferWriter<byte> scratch, string topic, string field)
    {
        if (value is null)
            return null;
        if (serde.IsNull(value))
            return serde is PooledMemorySerde ? producer.Resolve(ReadOnlyMemory<byte>.Empty, topic, field) : null;
        int start = scratch.WrittenCount;
        serde.Serialize(value, scratch);
        return scratch.WrittenMemory[start..];
    }

    private ProducerBatch? Admit(
        in ProducerRecord<TKey, TValue> record,
        TaskCompletionSource<RecordPosition>? ack,
        bool isPosted,
        CancellationToken token,
        out Task<ProducerBatch>? later)
    {
        ArrayBufferWriter<byte> scratch = _scratch ?? new(1024);
        _scratch = null;
        scratch.ResetWrittenCount();
        OutgoingRecord outgoing = new()
        {
            Topic = record.Topic,
            Partition = record.Partition,
            Key = Serialize(keySerde, record.Key, scratch, record.Topic, "key"),
            Value = record.AsTombstone ? null : Serialize(valueSerde, record.Value, scratch, record.Topic, "value"),
            Headers = record.Headers,
            Timestamp = producer.Admission.TimestampOf(record.Timestamp),
            Ack = ack,
            IsPosted = isPosted,
        };
        ProducerBatch? batch = producer.Admission.Admit(outgoing, token, out later);
        _scratch = scratch.Capacity <= MaxKeptScratch ? scratch : null;
        return batch;
    }

    private async Task AwaitBatchesAsync(
        HashSet<ProducerBatch> batches, List<Task<ProducerBatch>> waiting, CancellationToken token)
    {
        Task admitted = Task.WhenAll(waiting);
        await admitted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        batches.UnionWith(waiting.Where(each => each.IsCompletedSuccessfully).Select(each => each.Result));
        Exception?[] errors = await producer.Queues.FlushAsync(batches, token).ConfigureAwait(false);
        Exception? first = admitted.Exception?.InnerException ?? errors.FirstOrDefault(error => error is not null);
        bool isPartial = batches.Any(batch => batch.WasSplit)
            || errors.Any(error => error is null or RequestException { MayHaveBeenWritten: true });
        ThrowIfAny(isPartial && first is RequestException request ? request.ForPartialWrite() : first);
    }
}
