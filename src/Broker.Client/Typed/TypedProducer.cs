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

    private readonly bool _isAsync = keySerde is IAsyncSerde<TKey> || valueSerde is IAsyncSerde<TValue>;
    private readonly ISerde<TKey> _keys = Serdes.ForKeys(keySerde);
    private int[]? _spareLinks;

    public Task<RecordPosition> SendAsync(string topic, TKey? key, TValue? value, CancellationToken token = default) =>
        SendAsync(new(topic, key, value), token);

    public Task<RecordPosition> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default)
    {
        if (producer.Output is { } output)
            return AddTo(output, record, token);
        TaskCompletionSource<RecordPosition> ack = OutgoingRecord.NewAck();
        Admit(record, ack, isPosted: false, token, out _);
        return producer.Track(ack.Task.WaitAsync(token));
    }

    public ValueTask PostAsync(string topic, TKey? key, TValue? value, CancellationToken token = default) =>
        PostAsync(new(topic, key, value), token);

    public ValueTask PostAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default)
    {
        // A transaction's commit reports its records, and its abort fails them on purpose.
        if (PostedRecords.Current is { } posted && !producer.IsTransactional)
        {
            if (producer.Output is { } output)
                return new(AddTo(output, record, token));
            TaskCompletionSource<RecordPosition> ack = OutgoingRecord.NewAck();
            ProducerBatch? batch = Admit(record, ack, isPosted: false, token, out Task<ProducerBatch>? waiting);
            if (batch is null)
                return new(posted.AddLater(producer.Queues, waiting!, ack.Task));
            posted.Add(producer.Queues, batch, ack.Task);
            return default;
        }

        return Admit(record, null, isPosted: true, token, out Task<ProducerBatch>? later) is null
            ? new(later!)
            : default;
    }

    public Task SendBatchAsync(ReadOnlySpan<ProducerRecord<TKey, TValue>> records, CancellationToken token = default)
    {
        if (producer.Output is { } output)
            return AddAllTo(output, [.. records], token);
        HashSet<ProducerBatch> batches = [];
        List<Task<ProducerBatch>> waiting = [];
        int[]? spare = Interlocked.Exchange(ref _spareLinks, null);
        BatchCall call = new(spare?.Length >= records.Length ? spare : new int[records.Length]);
        for (int i = 0; i < records.Length; i++)
        {
            if (Admit(records[i], null, isPosted: false, token, out Task<ProducerBatch>? later, call, i) is { } batch)
                batches.Add(batch);
            else
                waiting.Add(later!);
        }

        return producer.Track(AwaitBatchesAsync(call, batches, waiting, token));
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

    private static ArrayBufferWriter<byte> TakeScratch()
    {
        ArrayBufferWriter<byte> scratch = _scratch ?? new(1024);
        _scratch = null;
        scratch.ResetWrittenCount();
        return scratch;
    }

    private static void KeepScratch(ArrayBufferWriter<byte> scratch, Task? pending) =>
        _scratch = pending is null && scratch.Capacity <= MaxKeptScratch ? scratch : null;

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

    private async ValueTask<ReadOnlyMemory<byte>?> SerializeAsync<T>(
        ISerde<T> serde, T? value, ArrayBufferWriter<byte> scratch, SerdeContext context, CancellationToken token)
    {
        if (serde is not IAsyncSerde<T> waiting || value is null || serde.IsNull(value))
            return Serialize(serde, value, scratch, context.Topic, context.IsKey ? "key" : "value");
        int start = scratch.WrittenCount;
        await waiting.SerializeAsync(value, scratch, context, token).ConfigureAwait(false);
        return scratch.WrittenMemory[start..];
    }

    /// <summary>Calls both serdes before it waits for either, so a synchronous one copies within the send.</summary>
    private async ValueTask<SerializedFields> SerializeAsync(
        ProducerRecord<TKey, TValue> record, ArrayBufferWriter<byte> scratch, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(record.Topic);
        SerdeContext context = new(record.Topic, IsKey: true) { Headers = record.Headers ?? [] };
        ValueTask<ReadOnlyMemory<byte>?> key = SerializeAsync(_keys, record.Key, scratch, context, token);
        bool isKeyDone = key.IsCompletedSuccessfully;
        ValueTask<ReadOnlyMemory<byte>?> value = record.AsTombstone
            ? default
            : SerializeAsync(
                valueSerde, record.Value, isKeyDone ? scratch : new(), context with { IsKey = false }, token);
        if (isKeyDone)
            return new(await key.ConfigureAwait(false), await value.ConfigureAwait(false));
        ReadOnlyMemory<byte>?[] both = await Task.WhenAll(key.AsTask(), value.AsTask()).ConfigureAwait(false);
        return new(both[0], both[1]);
    }

    /// <summary>Null if the fields are ready; otherwise a task that owns <paramref name="scratch"/>.</summary>
    private Task<SerializedFields>? StartSerializing(
        in ProducerRecord<TKey, TValue> record,
        ArrayBufferWriter<byte> scratch,
        CancellationToken token,
        out SerializedFields ready)
    {
        ValueTask<SerializedFields> fields = SerializeAsync(record, scratch, token);
        if (fields.IsCompletedSuccessfully)
        {
            ready = fields.Result;
            return null;
        }

        ready = default;
        return fields.AsTask().Observed();
    }

    private ProducerBatch? Admit(
        in ProducerRecord<TKey, TValue> record,
        TaskCompletionSource<RecordPosition>? ack,
        bool isPosted,
        CancellationToken token,
        out Task<ProducerBatch>? later,
        BatchCall? call = null,
        int indexInCall = 0)
    {
        ArrayBufferWriter<byte> scratch = TakeScratch();
        OutgoingRecord outgoing = Outgoing(record, scratch, token, out Task<SerializedFields>? pending) with
        {
            Ack = ack,
            Call = call,
            IndexInCall = indexInCall,
            IsPosted = isPosted,
        };
        ProducerBatch? batch = producer.Admission.Admit(outgoing, token, out later, pending);
        KeepScratch(scratch, pending);
        return batch;
    }

    private Task<RecordPosition> AddTo(
        CallOutput output, in ProducerRecord<TKey, TValue> record, CancellationToken token)
    {
        ArrayBufferWriter<byte> scratch = TakeScratch();
        OutgoingRecord outgoing = Outgoing(record, scratch, token, out Task<SerializedFields>? pending);
        Task<RecordPosition> added = output.AddAsync(producer.Admission, outgoing, pending, token);
        KeepScratch(scratch, pending);
        return producer.Track(added);
    }

    private Task AddAllTo(CallOutput output, ProducerRecord<TKey, TValue>[] records, CancellationToken token) =>
        Task.WhenAll(Array.ConvertAll(records, record => AddTo(output, record, token)));

    /// <param name="pending">Null if the result has its key and value, which are in <paramref name="scratch"/>.</param>
    private OutgoingRecord Outgoing(
        in ProducerRecord<TKey, TValue> record,
        ArrayBufferWriter<byte> scratch,
        CancellationToken token,
        out Task<SerializedFields>? pending)
    {
        SerializedFields fields;
        pending = null;
        if (_isAsync)
        {
            pending = StartSerializing(record, scratch, token, out fields);
        }
        else
        {
            fields = new(
                Serialize(_keys, record.Key, scratch, record.Topic, "key"),
                record.AsTombstone ? null : Serialize(valueSerde, record.Value, scratch, record.Topic, "value"));
        }

        return new()
        {
            Topic = record.Topic,
            Partition = record.Partition,
            PartitionsByGroup = record.PartitionsByGroup,
            Key = fields.Key,
            Value = fields.Value,
            Headers = record.Headers,
            Timestamp = producer.Admission.TimestampOf(record.Timestamp),
        };
    }

    private async Task AwaitBatchesAsync(
        BatchCall call, HashSet<ProducerBatch> batches, List<Task<ProducerBatch>> waiting, CancellationToken token)
    {
        Task admitted = Task.WhenAll(waiting);
        await admitted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        batches.UnionWith(waiting.Where(each => each.IsCompletedSuccessfully).Select(each => each.Result));
        Exception?[] errors = await producer.Queues.FlushAsync(batches, token).ConfigureAwait(false);
        _spareLinks = call.Links.Length <= MaxKeptScratch / sizeof(int) ? call.Links : null;
        Exception? first = admitted.Exception?.InnerException ?? call.Error;

        // A serde that gave up by its own timeout leaves a cancelled task, which has no exception.
        if (first is null && admitted.IsCanceled)
            await admitted.ConfigureAwait(false);
        bool isPartial = batches.Any(batch => batch.WasSplit)
            || errors.Any(error => error is null or RequestException { MayHaveBeenWritten: true });
        if (isPartial && first is not (null or RequestException) && BrokerError.Of(first) is { } ofRecord)
            (ofRecord with { IsOutcomeUnknown = true }).Mark(first);
        ThrowIfAny(isPartial && first is RequestException request ? request.ForPartialWrite() : first);
    }
}
