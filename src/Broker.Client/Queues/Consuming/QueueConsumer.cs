using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Client.Serialization;
using Broker.Client.Telemetry;
using Broker.Client.TestTime;
using Broker.Model;

namespace Broker.Client.Queues.Consuming;

/// <summary>Returns fetched records to the application, and owns the member and the fetcher.</summary>
internal sealed class QueueConsumer<TKey, TValue> : IQueueConsumer<TKey, TValue>, IQueueReader
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _clock;
    private readonly ISerde<TKey> _keys;
    private readonly ISerde<TValue> _values;
    private readonly RecordDeserializer<TKey, TValue>? _async;
    private readonly QueueState _state;
    private readonly ShareMember _member;
    private readonly ShareFetcher _fetcher;
    private readonly string?[] _headerNames = new string?[16];
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _closed = new();
    private Task? _fetching;
    private Task? _heartbeats;

    public QueueConsumer(
        ClientOptions options,
        QueueConsumerOptions settings,
        MetadataCache metadata,
        ISerde<TKey> keys,
        ISerde<TValue> values)
    {
        (_clock, _keys, _values) = (options.Clock, keys, values);
        _async = RecordDeserializer<TKey, TValue>.IfAsync(keys, values);
        _state = new(options, settings);
        _member = new(options, _state, metadata);
        _fetcher = new(options, _state, metadata, Decode);
    }

    public IReadOnlyList<TopicPartition> Assignment => _fetcher.Assignment;

    public bool IsMember => _member.IsMember;

    public bool? HasDeadLetterTopic => _state.DeliveryLimit > 0 ? _state.HasDeadLetterTopic : null;

    /// <summary>Why a record waits for an asynchronous serde, if one does.</summary>
    public string? SerdeOutage => _async?.Outage;

    string IQueueReader.Group => _state.GroupId;

    string IQueueReader.Member => _state.MemberId;

    IReadOnlyList<string> IQueueReader.Topics => _state.Topics;

    IReadOnlyList<(object Lock, TimeSpan Limit)> IQueueReader.RenewedLocks()
    {
        lock (_state.Lock)
        {
            return
            [
                .. from held in _fetcher.Partitions.SelectMany(each => each.Held)
                   where held is { IsRead: true, IsAcknowledged: false, IsRenewalRefused: false }
                   select ((object)held, held.IsPaused ? TimeSpan.MaxValue : _state.Settings.AutoRenewFor),
            ];
        }
    }

    /// <inheritdoc cref="ShareFetcher.FindUnreadable"/>
    public string? FindUnreadable(TimeSpan time) => _fetcher.FindUnreadable(time);

    public void Subscribe(params IEnumerable<string> topics)
    {
        string[] names = [.. topics.Distinct()];
        Array.ForEach(names, TopicNames.Validate);
        if (names.Length == 0)
            throw new ArgumentException("name at least one topic", nameof(topics));
        lock (_state.Lock)
        {
            ObjectDisposedException.ThrowIf(_state.IsClosed, this);
            (_state.Topics, _state.NeedsMetadata, _state.Error) = (names, true, null);
            _state.Options.Workers?.Add(this);
            _fetching ??= Task.Run(() => _fetcher.RunAsync(_stop.Token));
            _heartbeats ??= Task.Run(() => _member.RunAsync(_stop.Token));
        }

        _member.Signal.Set();
    }

    public IAsyncEnumerable<QueueRecord<TKey, TValue>> ReadAsync(CancellationToken token = default)
    {
        var records = LoopAsync(1, batch => batch[0], token);
        return ClientTelemetry.Source.HasListeners()
            ? new TracedRecords<QueueRecord<TKey, TValue>>(
                records, each => ClientTelemetry.StartProcess(each.Record, _state.GroupId))
            : records;
    }

    public IAsyncEnumerable<IReadOnlyList<QueueRecord<TKey, TValue>>> ReadBatchesAsync(
        int maxRecords, CancellationToken token = default) => LoopAsync(maxRecords, batch => batch.ToArray(), token);

    public async Task<IReadOnlyList<QueueRecord<TKey, TValue>>> ReceiveAsync(
        int maxRecords, TimeSpan timeout, CancellationToken token = default)
    {
        CheckReadable(maxRecords);
        if (timeout != Timeout.InfiniteTimeSpan)
            OptionChecks.Duration(timeout);
        List<QueueRecord<TKey, TValue>> batch = [];
        using CancellationTokenSource timer = new(timeout, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, timer.Token);
        try
        {
            await FillAsync(batch, maxRecords, 0, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            return [];
        }

        return batch;
    }

    public async Task<long> FlushAsync(CancellationToken token = default)
    {
        Task pending;
        lock (_state.Lock)
        {
            _state.SendAcknowledgements();
            pending = Task.WhenAll(
                _fetcher.Partitions.SelectMany(each => each.Held).Where(r => r.IsAcknowledged).Select(r => r.Done));
        }

        await pending.WaitAsync(token).ConfigureAwait(false);
        lock (_state.Lock)
        {
            (long unconfirmed, _state.Unconfirmed) = (_state.Unconfirmed, 0);
            return unconfirmed;
        }
    }

    /// <summary>Whether disposal returns unfinished records without using up their deliveries.</summary>
    public bool RefundsOnClose { get; set; }

    public async ValueTask DisposeAsync()
    {
        lock (_state.Lock)
        {
            _state.IsClosed = true;
            _state.Options.Workers?.Remove(this);
            _state.NotifyReaders();
            foreach (RecordLock held in _fetcher.Partitions.SelectMany(each => each.Held))
            {
                if (held.IsRead && (held.Undecoded is not null || (RefundsOnClose && held.IsRefundable)))
                    held.ReleaseUnseen();
            }
        }

        await _closed.CancelAsync().ConfigureAwait(false);
        if (_fetching is null)
            return;
        _state.Signal.Set();
        await _fetching.WaitAsync(CloseTimeout, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_fetching, _heartbeats!).ConfigureAwait(false);
    }

    private void CheckReadable(int maxRecords)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxRecords, 1);
        ObjectDisposedException.ThrowIf(_state.IsClosed, this);
        if (_state.Topics.Length == 0)
            throw new InvalidOperationException("nothing to read: subscribe first");
    }

    private async IAsyncEnumerable<T> LoopAsync<T>(
        int max, Func<List<QueueRecord<TKey, TValue>>, T> select, [EnumeratorCancellation] CancellationToken token)
    {
        CheckReadable(max);
        List<QueueRecord<TKey, TValue>> batch = [];
        lock (_state.Lock)
            _state.Demand.Loops++;
        try
        {
            long filledAt = await FillAsync(batch, max, 0, token).ConfigureAwait(false);
            while (batch.Count > 0)
            {
                yield return select(batch);
                filledAt = await FillAsync(batch, max, filledAt, token).ConfigureAwait(false);
            }
        }
        finally
        {
            lock (_state.Lock)
                _state.Demand.Loops--;
            _state.Signal.Set();
        }
    }

    /// <summary>Replaces the batch with the next one, which is empty only after disposal. Returns the time.</summary>
    private ValueTask<long> FillAsync(
        List<QueueRecord<TKey, TValue>> batch, int max, long filledAt, CancellationToken token) =>
        _async is null ? TakeAsync(batch, max, filledAt, token) : TakeAndDecodeAsync(batch, max, filledAt, token);

    /// <summary>
    /// The reader keeps its records locked while a serde waits, so an outage does not use up their deliveries.
    /// </summary>
    private async ValueTask<long> TakeAndDecodeAsync(
        List<QueueRecord<TKey, TValue>> batch, int max, long filledAt, CancellationToken token)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token, _closed.Token);
        do
        {
            filledAt = await TakeAsync(batch, max, filledAt, token).ConfigureAwait(false);
            if (batch.Count == 0)
                break;
            for (int i = 0; i < batch.Count && !stop.IsCancellationRequested; i++)
                batch[i] = await DecodeAsync(batch[i], stop.Token).ConfigureAwait(false);
            lock (_state.Lock)
            {
                bool isAbandoned = stop.IsCancellationRequested;
                batch.RemoveAll(record => !Deliver((RecordLock)record.Lock, isAbandoned));
            }
        }
        while (batch.Count == 0);
        return filledAt;
    }

    /// <summary>False if the application must not get the record. The caller holds the lock.</summary>
    private bool Deliver(RecordLock held, bool isAbandoned)
    {
        if (isAbandoned)
            held.ReleaseUnseen();
        (held.Undecoded, held.Since) = (null, _clock.GetTimestamp());
        return !held.IsAcknowledged && held.Result is null;
    }

    private async ValueTask<QueueRecord<TKey, TValue>> DecodeAsync(
        QueueRecord<TKey, TValue> taken, CancellationToken token)
    {
        ConsumedRecord raw = ((RecordLock)taken.Lock).Undecoded!;
        try
        {
            var record = await _async!.DeserializeWithRetriesAsync(raw, _state.Options, token).ConfigureAwait(false);
            return new(record, taken.DeliveryCount, taken.Lock);
        }
        catch (Exception e)
        {
            return new(taken.Record, taken.DeliveryCount, taken.Lock) { Error = new(raw, e) };
        }
    }

    private async ValueTask<long> TakeAsync(
        List<QueueRecord<TKey, TValue>> batch, int max, long filledAt, CancellationToken token)
    {
        for (bool hasWaited = false; ; hasWaited = true)
        {
            Task changed;
            lock (_state.Lock)
            {
                long now = _clock.GetTimestamp();
                bool wasShort = _state.Shortfall > 0;
                if (batch.Count > 0)
                    _state.Demand.NoteIteration(_clock.GetElapsedTime(filledAt, now), batch.Count);
                batch.Clear();
                _state.Demand.Waiting -= hasWaited ? max : 0;
                if (hasWaited && _state.Demand.Total == 0)
                    _state.Signal.Set();
                token.ThrowIfCancellationRequested();
                if (_state.IsClosed || TryTake(batch, max, now))
                {
                    if (!wasShort && _state.Shortfall > 0)
                        _state.Signal.Set();
                    return now;
                }

                _state.Demand.Waiting += max;
                changed = _state.Changed;
            }

            _state.Signal.Set();
            await changed.WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private bool TryTake(List<QueueRecord<TKey, TValue>> batch, int max, long now)
    {
        if ((_state.Error ?? _state.FatalError) is { } error)
        {
            _state.Error = null;
            ExceptionDispatchInfo.Throw(error);
        }

        while (batch.Count < max && _state.Take(now) is QueueRecord<TKey, TValue> record)
            batch.Add(record);

        // The broker may be out of locks until it gets the acknowledgements.
        if (batch.Count == 0)
            _state.SendAcknowledgements();
        return batch.Count > 0;
    }

    private QueueRecord<TKey, TValue> Decode(in FetchedRecord fetched, RecordLock recordLock, int deliveryCount)
    {
        ConsumedRecord<TKey, TValue> record = new()
        {
            Partition = recordLock.Partition.Name,
            Offset = fetched.Offset,
            Timestamp = fetched.Time,
            HasKey = fetched.View.HasKey,
            IsTombstone = !fetched.View.HasValue,
            Headers = FetchedRecord.HeadersOf(fetched.View, _headerNames),
        };
        if (_async is not null)
        {
            recordLock.Undecoded = fetched.Copy(record.Partition);
            return new(record, deliveryCount, recordLock);
        }

        try
        {
            TKey key = record.HasKey ? _keys.Deserialize(fetched.View.Key) : default!;
            TValue value = record.IsTombstone ? default! : _values.Deserialize(fetched.View.Value);
            return new(record with { Key = key, Value = value }, deliveryCount, recordLock);
        }
        catch (Exception e)
        {
            return new(record, deliveryCount, recordLock) { Error = new(fetched.Copy(record.Partition), e) };
        }
    }
}
