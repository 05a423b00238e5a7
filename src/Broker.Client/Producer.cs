using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Client.Producing;
using Broker.Client.Telemetry;
using Broker.Client.Transactions;
using Broker.Protocol;

namespace Broker.Client;

/// <summary>
/// Sends raw records. It batches them by partition, sends each batch to the partition's leader, and retries through
/// leader changes. Each partition stores records in call order. Thread-safe.
/// </summary>
public sealed class Producer : ITransactionalProducer, IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan AbortGrace = TimeSpan.FromSeconds(1);

    private readonly ClientOptions _options;
    private readonly MetadataCache _metadata;
    private readonly TransactionSession? _transactions;
    private readonly CancellationTokenSource _closing = new();
    private readonly Task _sending;

    // Boxed, because a torn read of a nullable TimeSpan could yield zero, which discards the buffered records.
    private volatile object? _closeTimeout;
    private bool _hasWarnedOfEmptyKey;

    internal Producer(ClientOptions options, ProducerOptions settings, ConnectionPool pool, MetadataCache metadata)
    {
        (_options, _metadata) = (options, metadata);
        CloseTimeout = settings.CloseTimeout;
        BufferBudget budget = new(settings.BufferBytes);
        Queues = new BatchQueues(options, settings, budget);
        Admission = new RecordAdmission(options, settings, metadata, budget, Queues);
        TransactionProtocol? protocol = settings.TransactionalId is null ? null : new(options, settings, metadata);
        _transactions = protocol is null ? null : new TransactionSession(options, protocol, Admission, Queues);
        _sending = new BatchSender(options, settings, pool, metadata, Queues, protocol, Admission.Relocate)
            .RunAsync(_closing.Token);
    }

    /// <summary>A host lowers it once it has stopped.</summary>
    internal TimeSpan? CloseTimeout
    {
        get => (TimeSpan?)_closeTimeout;
        set => _closeTimeout = value;
    }

    /// <summary>Called when disposal begins.</summary>
    internal Action<Producer>? OnClosing { get; set; }

    internal bool IsTransactional => _transactions is not null;

    /// <summary>False for a producer whose caller waits for the effect of its record, as a requester does.</summary>
    internal bool JoinsCalls { get; set; } = true;

    /// <summary>Takes the records instead of this producer, during a call of an exactly-once handler.</summary>
    internal CallOutput? Output =>
        PostedRecords.Current?.Output is { } output && output.Cluster == _metadata && JoinsCalls && !IsTransactional
            ? output
            : null;

    internal TimeProvider Clock => _options.Clock;

    internal RecordAdmission Admission { get; }

    internal BatchQueues Queues { get; }

    internal TransactionSession Transactions =>
        _transactions ?? throw new InvalidOperationException("transactions need ProducerOptions.TransactionalId");

    /// <inheritdoc/>
    public Task InitTransactionsAsync(CancellationToken token = default) => Transactions.InitAsync(token);

    /// <inheritdoc/>
    public Task<IBrokerTransaction> BeginTransactionAsync(CancellationToken token = default) =>
        Transactions.BeginAsync(null, token);

    /// <inheritdoc/>
    public Task<IBrokerTransaction> BeginTransactionAsync(
        IConsumerControl consumer, CancellationToken token = default) => Transactions.BeginAsync(consumer, token);

    /// <summary>
    /// Sends a record and returns its position once it is acknowledged. Key, value and headers are copied before the
    /// call returns. The token cancels only a record that is still waiting for metadata or buffer space.
    /// </summary>
    /// <exception cref="RequestException">
    /// The record was rejected, or was not acknowledged within <see cref="ProducerOptions.DeliveryTimeout"/>. See
    /// <see cref="RequestException.MayHaveBeenWritten"/>.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The producer is transactional, and no transaction is open.
    /// </exception>
    public Task<RecordPosition> SendAsync(ProducerRecord record, CancellationToken token = default) => Track(
        Output?.AddAsync(Admission, Outgoing(record), null, token) ?? Admission.SendAsync(Outgoing(record), token));

    /// <summary>
    /// Like <see cref="SendAsync"/>, in two steps: the outer task completes when the record is buffered, and the inner
    /// one when it is acknowledged. Use it to keep many records in flight, in order and with backpressure.
    /// </summary>
    public async ValueTask<Task<RecordPosition>> EnqueueAsync(ProducerRecord record, CancellationToken token = default)
    {
        OutgoingRecord outgoing = Outgoing(record);
        if (Output is { } output)
            return Track(output.AddAsync(Admission, outgoing, null, token));
        _ = Track(outgoing.Ack!.Task);
        await Admission.AdmitAsync(outgoing, token).ConfigureAwait(false);
        return outgoing.Ack!.Task;
    }

    /// <summary>Sends the records of all earlier calls and waits until each is acknowledged or fails.</summary>
    public Task FlushAsync(CancellationToken token = default) => Admission.FlushAsync(token);

    /// <summary>Aborts an open transaction, and flushes within <see cref="ProducerOptions.CloseTimeout"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!Admission.Close())
        {
            return;
        }

        OnClosing?.Invoke(this);
        Task finished = FinishAsync().Observed();
        try
        {
            await finished.WaitAsync(CloseTimeout ?? Timeout.InfiniteTimeSpan, _options.Clock).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            FailUnacknowledged();
            await finished.WaitAsync(AbortGrace, _options.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        await _sending.ConfigureAwait(false);
        _closing.Dispose();
    }

    /// <summary>Like <c>DisposeAsync</c>, but blocks the calling thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>A handler's call waits for the send. A transaction's commit reports its own records.</summary>
    internal T Track<T>(T send)
        where T : Task => IsTransactional || !JoinsCalls ? send : PostedRecords.Await(send);

    /// <summary>Takes <c>ReadOnlyMemory&lt;byte&gt;.Empty</c> for no key, and refuses it as a value.</summary>
    internal ReadOnlyMemory<byte>? Resolve(ReadOnlyMemory<byte>? bytes, string topic, string field)
    {
        if (bytes is null || ProducerRecord.NullIfDefault(bytes) is not null)
            return bytes;
        if (field == "value")
        {
            throw new ArgumentException(
                $"the value for topic '{topic}' is a null array or ReadOnlyMemory<byte>.Empty, which C# does not tell "
                + "apart; use ProducerRecord.Empty for zero bytes, or ProducerRecord.Tombstone to delete the key");
        }

        if (!Interlocked.Exchange(ref _hasWarnedOfEmptyKey, true))
            _options.CreateLogger().AmbiguousEmptyKey(topic);
        return null;
    }

    private async Task FinishAsync()
    {
        if (_transactions is not null)
            await _transactions.DisposeAsync().ConfigureAwait(false);
        await FlushAsync(CancellationToken.None).ConfigureAwait(false);
    }

    private void FailUnacknowledged()
    {
        KeyValuePair<string, int>[] counts = Admission.CountUnacknowledged();
        string topics = string.Join(", ", counts.Select(each => $"{each.Value} for topic '{each.Key}'"));
        if (counts.Length > 0)
            _options.CreateLogger().ClosedWithUnsent(counts.Sum(each => each.Value), topics);
        Admission.Abort(new(ErrorCode.RequestTimedOut, "the producer was closed with unacknowledged records", topics));
    }

    private OutgoingRecord Outgoing(ProducerRecord record) => new()
    {
        Topic = record.Topic,
        Partition = record.Partition,
        PartitionsByGroup = record.PartitionsByGroup,
        Key = Resolve(record.GivenKey, record.Topic, "key"),
        Value = Resolve(record.GivenValue, record.Topic, "value"),
        Headers = record.Headers,
        Timestamp = Admission.TimestampOf(record.Timestamp),
        Ack = OutgoingRecord.NewAck(),
    };
}
