using System.Diagnostics;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Producing;

/// <summary>
/// Puts records into batches in call order. A record that must wait for a serde, metadata or buffer space is copied,
/// and later records of its topic queue behind it. One that waits for its partition's budget holds up only that
/// partition. Other records are appended at once, without allocating. Thread-safe.
/// </summary>
internal sealed class RecordAdmission(
    ClientOptions options, ProducerOptions settings, MetadataCache metadata, BufferBudget budget, BatchQueues queues)
{
    private const long MaxWaitTicks = 24 * TimeSpan.TicksPerDay;

    /// <summary>The partition number of a topic's line, whose records are not placed yet.</summary>
    private const int Unplaced = -1;

    private readonly Lock _lock = new();
    private readonly Partitioner _partitioner = new(settings);
    private readonly ILogger _log = options.CreateLogger();
    private readonly Dictionary<TopicPartition, Queue<Waiting>> _waiting = [];
    private bool _needsTransaction = settings.TransactionalId is not null;
    private int _transactionChanges;
    private bool _isClosed;

    private Relocation Relocation => field ??= new(queues, _partitioner, _waiting.Keys);

    public long TimestampOf(DateTimeOffset? time) => (time ?? options.Clock.GetUtcNow()).ToUnixTimeMilliseconds();

    /// <summary>Admits a record that has an <see cref="OutgoingRecord.Ack"/>, which receives every failure.</summary>
    public Task<RecordPosition> SendAsync(in OutgoingRecord record, CancellationToken token)
    {
        Admit(record, token, out _);
        return record.Ack!.Task;
    }

    /// <summary>Completes when the record is in a batch.</summary>
    public ValueTask<ProducerBatch> AdmitAsync(in OutgoingRecord record, CancellationToken token) =>
        Admit(record, token, out Task<ProducerBatch>? later) is { } batch ? new(batch) : new(later!);

    public async Task FlushAsync(CancellationToken token)
    {
        Task admitted;
        lock (_lock)
            admitted = Task.WhenAll(_waiting.Values.SelectMany(line => line).Select(each => each.Admitted.Task));
        await admitted.Observed().WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        await queues.FlushAsync(token).ConfigureAwait(false);
    }

    /// <summary>See <see cref="Producing.Relocation"/>.</summary>
    public void Relocate()
    {
        lock (_lock)
            Relocation.Run(metadata.Current);
    }

    /// <summary>A transactional producer admits records only while a transaction is open.</summary>
    public void SetTransactionOpen(bool isOpen)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed && isOpen, typeof(Producer));
            _needsTransaction = !isOpen;
            _transactionChanges++;
        }
    }

    /// <summary>Rejects further records. False if it was closed already.</summary>
    public bool Close()
    {
        lock (_lock)
            return !Interlocked.Exchange(ref _isClosed, true);
    }

    /// <summary>The number of records without a result, by topic.</summary>
    public KeyValuePair<string, int>[] CountUnacknowledged()
    {
        lock (_lock)
        {
            return
            [
                .. _waiting
                    .Select(line => (line.Key.Topic, Count: line.Value.Count(each => !each.Admitted.Task.IsCompleted)))
                    .Concat(queues.CountRecords())
                    .Where(each => each.Count > 0)
                    .AggregateBy(each => each.Topic, 0, (sum, each) => sum + each.Count),
            ];
        }
    }

    /// <summary>Fails every record that has no result yet.</summary>
    public void Abort(RequestException cause)
    {
        lock (_lock)
            _waiting.Values.SelectMany(line => line).ToList().ForEach(waiting => Fail(waiting, cause));
        queues.Abort(cause);
    }

    /// <summary>Fails the records that wait for a serde, so that an abort does not wait for it too.</summary>
    public void FailSerializing(Exception cause)
    {
        lock (_lock)
        {
            _waiting.Values.SelectMany(line => line).Where(each => each.Fields is { IsCompleted: false }).ToList()
                .ForEach(waiting => Fail(waiting, cause));
        }
    }

    /// <summary>The record's batch; or null, and a task for it if the record must wait or has failed.</summary>
    /// <param name="fields">Supplies the key and value later. The record takes its place in the order now.</param>
    public ProducerBatch? Admit(
        OutgoingRecord record,
        CancellationToken token,
        out Task<ProducerBatch>? later,
        Task<SerializedFields>? fields = null)
    {
        later = null;
        int transaction = Volatile.Read(ref _transactionChanges);
        try
        {
            if (record.Headers is not null)
                record = WithOwnHeaders(record);
            if (ClientTelemetry.Source.HasListeners())
                record = ClientTelemetry.TraceSend(record, options.ClientId);
            lock (_lock)
            {
                transaction = _transactionChanges;
                ObjectDisposedException.ThrowIf(_isClosed, typeof(Producer));
                if (_needsTransaction)
                    throw new InvalidOperationException("no transaction is open; call BeginTransactionAsync first");
                token.ThrowIfCancellationRequested();
                ArgumentNullException.ThrowIfNull(record.Topic);
                int size = SizeOf(record);
                TopicPartition place = new(record.Topic, Unplaced);
                if (fields is null && (_waiting.Count == 0 || !_waiting.ContainsKey(place))
                    && KnownTopic(record) is { } topic && budget.TryReserve(size)
                    && TryAppend(record, topic, size, out place) is { } batch)
                {
                    return batch;
                }

                later = Enqueue(place, new Waiting(record.Copy(), fields, options.Clock.GetTimestamp(), token));
            }
        }
        catch (Exception e)
        {
            TaskCompletionSource<ProducerBatch> failed = new();
            lock (_lock)
            {
                // The record is no part of a transaction that began after it was refused.
                if (!_needsTransaction && transaction == _transactionChanges)
                    queues.RecordFailure(e, isPosted: false);
            }

            OutgoingRecord.Fail(record.Ack, e);
            OutgoingRecord.Fail(failed, e);
            later = failed.Task;
        }

        return null;
    }

    /// <summary>Does what depends on this producer and its caller, for a record that another producer sends.</summary>
    public async Task<OutgoingRecord> PrepareAsync(
        OutgoingRecord record, Task<SerializedFields>? fields, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        TopicNames.Validate(record.Topic);
        record = ClientTelemetry.WithContext(WithOwnHeaders(record), Activity.Current);
        if (fields is not null)
        {
            (ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value) =
                await fields.WaitAsync(token).ConfigureAwait(false);
            record = record with { Key = key, Value = value };
        }

        TopicSnapshot topic =
            await FindTopicAsync(new(record, null, options.Clock.GetTimestamp(), token)).ConfigureAwait(false);
        if (record.Partition is null && settings is { Partitioner: null, KeyHash: KeyHash.Murmur2 })
            return record;
        lock (_lock)
        {
            record = record with { Partition = PlaceOf(record, topic, SizeOf(record)).Partition };
            _partitioner.Appended(null);
            return record;
        }
    }

    public static int SizeOf(in OutgoingRecord record) =>
        RecordBatchBuilder.MaxSizeOf(record.Key?.Length ?? 0, record.Value?.Length ?? 0, record.Headers);

    private static bool IsOutboxId(KeyValuePair<string, byte[]?> header) => header.Key == "outbox-id";

    private OutgoingRecord WithOwnHeaders(in OutgoingRecord record) =>
        !settings.KeepOutboxId && record.Headers is { Count: > 0 } headers && headers.Any(IsOutboxId)
            ? record with { Headers = [.. headers.Where(header => !IsOutboxId(header))] }
            : record;

    private TopicPartition PlaceOf(in OutgoingRecord record, TopicSnapshot topic, int size)
    {
        int partitions = topic.Leaders.Length;
        int partition = record.Partition ?? _partitioner.Choose(record, topic, size, metadata.Current);
        return (uint)partition < (uint)partitions
            ? new TopicPartition(record.Topic, partition)
            : throw new ArgumentOutOfRangeException(
                nameof(record), partition, $"topic '{record.Topic}' has {CountText.Of(partitions, "partition")}");
    }

    /// <summary>Null if the cached metadata is not enough to place the record. Call it under the lock.</summary>
    private TopicSnapshot? KnownTopic(in OutgoingRecord record) =>
        metadata.Current is var cluster && cluster.Topics.TryGetValue(record.Topic, out TopicSnapshot? topic)
        && Math.Max(0, record.Partition ?? 0) < topic.Leaders.Length && Relocation.IsSettled(record.Topic, cluster)
            ? topic
            : null;

    /// <summary>Returns null, and releases the reserved bytes, if the record must wait for its partition.</summary>
    private ProducerBatch? TryAppend(
        in OutgoingRecord record, TopicSnapshot topic, int reserved, out TopicPartition place)
    {
        BufferBudget? charged = null;
        ProducerBatch? batch = null;
        try
        {
            place = PlaceOf(record, topic, reserved);
            BufferBudget own = queues.BudgetOf(place);
            if (!_waiting.ContainsKey(place) && own.TryReserve(reserved))
            {
                charged = own;
                batch = queues.Append(place, record, reserved, topic.Id);
            }

            _partitioner.Appended(batch);
            return batch;
        }
        finally
        {
            if (batch is null)
            {
                budget.Release(reserved);
                charged?.Release(reserved);
            }
        }
    }

    private Task<ProducerBatch> Enqueue(TopicPartition place, Waiting waiting)
    {
        if (!_waiting.TryGetValue(place, out Queue<Waiting>? line))
        {
            TopicNames.Validate(place.Topic);
            _waiting.Add(place, line = []);
            _ = Task.Run(
                () => place.Partition == Unplaced ? DrainTopicAsync(place, line) : DrainPartitionAsync(place, line));
        }

        line.Enqueue(waiting);
        waiting.Cancellation = waiting.Token.UnsafeRegister(
            (_, token) => Fail(waiting, new OperationCanceledException(token)), null);
        return waiting.Admitted.Task;
    }

    private async Task DrainTopicAsync(TopicPartition topic, Queue<Waiting> line)
    {
        while (NextOf(topic, line) is { } next)
        {
            if (await SerializedAsync(next).ConfigureAwait(false) is not { } record)
                continue;
            try
            {
                int size = SizeOf(record);
                TopicSnapshot known = await FindTopicAsync(next).ConfigureAwait(false);
                await ReserveAsync(budget, size, next.Token).ConfigureAwait(false);
                lock (_lock)
                {
                    // If the topic was recreated during the wait, the record stays first, and is placed again.
                    if (next.Admitted.Task.IsCompleted || (metadata.Current.IdOf(topic.Topic) ?? known.Id) != known.Id)
                        budget.Release(size);
                    else if (TryAppend(record, known, size, out TopicPartition place) is { } batch)
                        next.Admitted.SetResult(batch);
                    else
                        Move(line, place, record);
                }
            }
            catch (Exception e) when (e is RequestException or UnreachableException)
            {
                // The topic can't be written: every waiting record has the same result.
                lock (_lock)
                    line.ToList().ForEach(waiting => Fail(waiting, e));
            }
            catch (Exception e)
            {
                Fail(next, e);
            }
        }
    }

    /// <summary>Moves the first record of a topic's line to its partition's line.</summary>
    private void Move(Queue<Waiting> line, TopicPartition place, OutgoingRecord serialized)
    {
        Waiting first = line.Dequeue();
        first.Cancellation.Unregister();
        _ = Enqueue(place, first with { Record = serialized, Fields = null });
    }

    private async Task DrainPartitionAsync(TopicPartition place, Queue<Waiting> line)
    {
        BufferBudget own = queues.BudgetOf(place);
        while (NextOf(place, line) is { } next)
        {
            (int size, int ofPartition, int ofProducer) = (SizeOf(next.Record), 0, 0);
            try
            {
                await ReserveAsync(own, size, next.Token).ConfigureAwait(false);
                ofPartition = size;

                // Otherwise each budget's worth of records would add another timeout to those behind it.
                if (options.Clock.GetElapsedTime(next.Since) >= settings.DeliveryTimeout)
                {
                    throw new RequestException(
                        ErrorCode.RequestTimedOut, "not sent within DeliveryTimeout",
                        "its partition's earlier records fill MaxBufferBytesPerPartition").ForWrite(place, false);
                }

                await ReserveAsync(budget, size, next.Token).ConfigureAwait(false);
                ofProducer = size;
                lock (_lock)
                {
                    if (!next.Admitted.Task.IsCompleted)
                    {
                        next.Admitted.SetResult(queues.Append(place, next.Record, size));
                        continue;
                    }
                }
            }
            catch (Exception e)
            {
                Fail(next, e);
            }

            own.Release(ofPartition);
            budget.Release(ofProducer);
        }
    }

    /// <summary>A wait ends the lingering of the batches that hold the bytes.</summary>
    private ValueTask ReserveAsync(BufferBudget from, int bytes, CancellationToken token)
    {
        ValueTask reserved = from.ReserveAsync(bytes, token);
        if (!reserved.IsCompleted)
            queues.Wake();
        return reserved;
    }

    /// <summary>The record with its key and value; null if it has failed.</summary>
    private async ValueTask<OutgoingRecord?> SerializedAsync(Waiting waiting)
    {
        if (waiting.Fields is not { } fields)
            return waiting.Record;
        if (!fields.IsCompleted)
        {
            TimeSpan left = settings.DeliveryTimeout - options.Clock.GetElapsedTime(waiting.Since);
            Task ended = Task.WhenAny(fields, waiting.Admitted.Task);
            await ended.WaitAsync(TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, MaxWaitTicks)), options.Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        try
        {
            (ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value) = fields.IsCompleted
                ? await fields.ConfigureAwait(false)
                : throw new SerdeUnavailableException(
                    $"a record for topic '{waiting.Record.Topic}' was not serialized within DeliveryTimeout");
            return waiting.Record with { Key = key, Value = value };
        }
        catch (Exception e)
        {
            Fail(waiting, e);
            return null;
        }
    }

    private Waiting? NextOf(TopicPartition place, Queue<Waiting> line)
    {
        lock (_lock)
        {
            Waiting? next;
            while (line.TryPeek(out next) && next.Admitted.Task.IsCompleted)
                line.Dequeue().Cancellation.Unregister();
            if (next is null)
                _waiting.Remove(place);
            return next;
        }
    }

    private void Fail(Waiting waiting, Exception cause)
    {
        lock (_lock)
        {
            if (waiting.Admitted.Task.IsCompleted)
                return;
            queues.RecordFailure(cause, isPosted: false);
            OutgoingRecord.Fail(waiting.Record.Ack, cause);
            OutgoingRecord.Fail(waiting.Admitted, cause);
        }
    }

    private async ValueTask<TopicSnapshot> FindTopicAsync(Waiting waiting)
    {
        lock (_lock)
        {
            if (KnownTopic(waiting.Record) is { } cached)
                return cached;
        }

        string topic = waiting.Record.Topic;
        Backoff backoff = new(options);
        for (int attempt = 1; queues.Rejection is null; attempt++)
        {
            (ErrorCode code, string cause) =
                (ErrorCode.UnknownTopicOrPartition, "the topic does not exist; create it first");
            UnreachableException? unreachable = null;
            try
            {
                ClusterSnapshot snapshot = await metadata.RefreshForWriterAsync(topic, waiting.Token)
                    .ConfigureAwait(false);
                lock (_lock)
                {
                    if (snapshot.Topics.TryGetValue(topic, out TopicSnapshot? known) && known.Leaders.Length > 0
                        && Relocation.IsSettled(topic, metadata.Current))
                    {
                        return known;
                    }
                }
            }
            catch (UnreachableException e) when (!settings.FailFastIfUnreachable)
            {
                (code, cause, unreachable) = (ErrorCode.RequestTimedOut, e.Message, e);
            }

            TimeSpan waited = options.Clock.GetElapsedTime(waiting.Since);
            if (waited >= options.OperationTimeout || waited >= settings.DeliveryTimeout)
            {
                throw new RequestException(code, $"topic '{topic}' can't be written", cause, unreachable)
                {
                    MayHaveBeenWritten = false,
                };
            }

            if (attempt == 8)
                _log.WaitingForTopic(topic, cause);
            options.ReportWait($"topic '{topic}'", cause);
            await Task.Delay(backoff.Next(), options.Clock, waiting.Token).ConfigureAwait(false);
        }

        throw new RequestException(ErrorCode.TransactionAbortable, "the record was not sent", "its transaction failed");
    }

    private sealed record Waiting(
        OutgoingRecord Record, Task<SerializedFields>? Fields, long Since, CancellationToken Token)
    {
        public TaskCompletionSource<ProducerBatch> Admitted { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationTokenRegistration Cancellation { get; set; }
    }
}
