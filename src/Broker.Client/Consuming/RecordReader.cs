using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Broker.Client.Serialization;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Consuming;

/// <summary>
/// Returns buffered records to the application, rotating among partitions. A position moves only past records that are
/// returned, so an enumeration can end anywhere. Deserialization runs under the state's lock, which keeps the pooled
/// response bytes alive. An asynchronous serde gets a copy instead, and only its partition waits for it.
/// </summary>
internal sealed class RecordReader<TKey, TValue>(
    ClientOptions options, ConsumerOptions settings, ConsumerState state, ISerde<TKey> keys, ISerde<TValue> values)
{
    private readonly RecordDeserializer<TKey, TValue>? _async = RecordDeserializer<TKey, TValue>.IfAsync(keys, values);
    private readonly ISerde<TKey> _keys = PooledMemorySerde.ForOneConsumer(keys);
    private readonly ISerde<TValue> _values = PooledMemorySerde.ForOneConsumer(values);
    private readonly List<PartitionCursor> _inIteration = [];
    private readonly string?[] _headerNames = new string?[16];
    private int _batchLimit = int.MaxValue;
    private int _turn;
    private int _takenInTurn;
    private bool _isReading;

    public async IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(
        IReadOnlyDictionary<TopicPartition, Offset>? ends, [EnumeratorCancellation] CancellationToken token)
    {
        var one = new ConsumedRecord<TKey, TValue>[1];
        Begin(ends);
        try
        {
            while (true)
            {
                if (Poll(one, ends is not null, token, out Task? changed) > 0)
                    yield return one[0];
                else if (changed is null)
                    yield break;
                else
                    await changed.WaitAsync(token).ConfigureAwait(false);
            }
        }
        finally
        {
            End();
        }
    }

    public async IAsyncEnumerable<ConsumedBatch<TKey, TValue>> ReadBatchesAsync(
        [EnumeratorCancellation] CancellationToken token)
    {
        var records = new ConsumedRecord<TKey, TValue>[Math.Min(settings.MaxBatchRecords, 1 << 16)];
        Begin(null);
        try
        {
            while (true)
            {
                int limit = Math.Min(records.Length, _batchLimit);
                if (Poll(records.AsSpan(0, limit), isBounded: false, token, out Task? changed) is > 0 and int count)
                {
                    if (settings.BatchWait > TimeSpan.Zero)
                        count = await FillBatchAsync(records.AsMemory(0, limit), count, token).ConfigureAwait(false);
                    if (count == 0)
                        continue;

                    ConsumedBatch<TKey, TValue> batch = new(new(records, 0, count));
                    long started = state.Clock.GetTimestamp();
                    try
                    {
                        yield return batch;
                    }
                    finally
                    {
                        AdaptBatchLimit(count, state.Clock.GetElapsedTime(started));
                    }

                    batch.Expire();
                }
                else if (changed is null)
                {
                    yield break;
                }
                else
                {
                    await changed.WaitAsync(token).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            End();
        }
    }

    // The wait is part of the iteration, so nothing is stored or revoked meanwhile. Returns 0 if it was interrupted.
    private async Task<int> FillBatchAsync(
        Memory<ConsumedRecord<TKey, TValue>> batch, int count, CancellationToken token)
    {
        long started = state.Clock.GetTimestamp();
        long? versions = null;
        while (true)
        {
            TimeSpan left = settings.BatchWait - state.Clock.GetElapsedTime(started);
            Task changed;
            lock (state.Lock)
            {
                state.IsFilling = false;
                if (versions != Versions())
                    count = DropMoved(batch.Span[..count]);
                if (count == 0 || token.IsCancellationRequested || state.IsClosed)
                {
                    _inIteration.ForEach(cursor => cursor.RewindIteration());
                    _inIteration.Clear();
                    return 0;
                }

                int limit = Math.Clamp(state.BatchLimit, count, batch.Length);
                if (state.IsRebalancing || (count = Fill(batch.Span[..limit], count)) == limit || left <= TimeSpan.Zero)
                    return count;
                (changed, versions, state.IsFilling) = (state.Changed, Versions(), true);
            }

            await changed.WaitAsync(left, state.Clock, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        long Versions() => _inIteration.Sum(cursor => (long)cursor.Version);
    }

    /// <summary>Removes the records that a seek, rewind or unassignment made obsolete, and counts the rest.</summary>
    private int DropMoved(Span<ConsumedRecord<TKey, TValue>> batch)
    {
        Dictionary<TopicPartition, Offset> ends = [];
        foreach (ConsumedRecord<TKey, TValue> record in batch)
            ends[record.Partition] = record.Offset + 1;
        foreach (PartitionCursor cursor in _inIteration)
        {
            if (!cursor.HasPosition || cursor.Delivered <= cursor.IterationStart
                || cursor.Delivered > ends.GetValueOrDefault(cursor.Partition))
            {
                cursor.IterationStart = null;
            }
        }

        _inIteration.RemoveAll(cursor => cursor.IterationStart is null);
        int count = 0;
        foreach (ConsumedRecord<TKey, TValue> record in batch)
        {
            if (state.Cursors.GetValueOrDefault(record.Partition) is { IterationStart: not null } cursor
                && record.Offset < cursor.Delivered)
            {
                batch[count++] = record;
            }
        }

        return count;
    }

    // A batch that outlasts MaxProcessingTime costs the membership and is never committed, so it would repeat forever.
    private void AdaptBatchLimit(int count, TimeSpan elapsed)
    {
        double used = elapsed / settings.MaxProcessingTime;
        if (used > 0.5 && settings.GroupId is not null)
            _batchLimit = Math.Max(1, (int)(count / (4 * used)));
        else if (used < 0.125 && count == _batchLimit)
            _batchLimit *= 2;
    }

    private void Begin(IReadOnlyDictionary<TopicPartition, Offset>? ends) => state.Update(() =>
    {
        ObjectDisposedException.ThrowIf(state.IsClosed, typeof(Consumer));
        if (_isReading && settings.GroupId is not null)
            throw new InvalidOperationException("another loop is reading this consumer; create one for each loop");
        if (ends is null && !state.IsSubscribed && state.Cursors.Count == 0)
            throw new InvalidOperationException("nothing to read: assign partitions or subscribe first");
        if (ends is not null && state.IsSubscribed)
            throw new InvalidOperationException("reading to end offsets needs AssignAsync, not a subscription");

        foreach (TopicPartition partition in ends?.Keys ?? [])
            state.CursorOf(partition);
        foreach (PartitionCursor cursor in state.Cursors.Values)
        {
            if (cursor.Unfinished is { } first)
                cursor.Rewind(first);
            cursor.InterruptedAt = null;
            cursor.Limit = ends?.GetValueOrDefault(cursor.Partition) ?? PartitionCursor.NoLimit;
        }

        _isReading = true;
    });

    // An iteration that is still open was interrupted: the loop body may have thrown. Only the next loop rewinds, so
    // that the application can still store or commit those records.
    private void End() => state.Update(() =>
    {
        foreach (PartitionCursor cursor in _inIteration)
            (cursor.InterruptedAt, cursor.IterationStart) = (cursor.IterationStart, null);
        _inIteration.Clear();
        _isReading = state.IsProcessing = state.IsWaiting = false;
    });

    /// <summary>If no record is ready, <paramref name="changed"/> is what to wait for, or null at the end.</summary>
    private int Poll(
        Span<ConsumedRecord<TKey, TValue>> into, bool isBounded, CancellationToken token, out Task? changed)
    {
        changed = null;
        lock (state.Lock)
        {
            FinishProcessing();
            token.ThrowIfCancellationRequested();
            if (state.IsClosed)
                return 0;
            if ((state.Error ?? state.FatalError) is { } error)
            {
                state.Error = null;
                ExceptionDispatchInfo.Throw(error);
            }

            int count = state.IsRebalancing ? 0 : Fill(into[..Math.Min(into.Length, state.BatchLimit)]);
            (state.IsProcessing, state.IsWaiting) = (count > 0, count == 0);
            if (count == 0 && !(isBounded && state.Cursors.Values.All(c => c.HasPosition && c.Position >= c.Limit)))
                changed = state.Changed;
            return count;
        }
    }

    private void FinishProcessing()
    {
        foreach (PartitionCursor cursor in _inIteration)
        {
            if (settings.AutoStoreOffsets)
                cursor.Stored = cursor.Delivered;
            cursor.IterationStart = null;
        }

        _inIteration.Clear();
        (_keys as PooledMemorySerde)?.Reset();
        (_values as PooledMemorySerde)?.Reset();
        if (state.IsProcessing && state.IsRebalancing)
            state.Notify();
        state.IsProcessing = false;
        state.Polls++;
    }

    private int Fill(Span<ConsumedRecord<TKey, TValue>> into, int count = 0)
    {
        for (int visited = 0; visited < state.Cursors.Count && count < into.Length; visited++)
        {
            _turn = _turn < state.Cursors.Count ? _turn : 0;
            if (Math.Min(state.Changes.CountIdle(_turn), state.Cursors.Count - visited) is > 0 and int idle)
            {
                (_turn, _takenInTurn, visited) = (_turn + idle, 0, visited + idle - 1);
                continue;
            }

            PartitionCursor cursor = state.Cursors.GetAt(_turn).Value;
            int taken = Take(cursor, into[count..]);
            state.Changes.Note(cursor);
            if (taken > 0 && cursor.IterationStart is null)
            {
                cursor.IterationStart = into[count].Offset;
                _inIteration.Add(cursor);
            }

            count += taken;
            _takenInTurn += taken;

            // An error gets the next read to itself, after the records before it.
            Exception? error = cursor.Undecodable ?? (cursor.Buffered.Count == 0 ? cursor.Error : null);
            if (error is not null && cursor.IsReadable)
            {
                if (count > 0)
                    break;
                cursor.Error = null;
                ExceptionDispatchInfo.Throw(error);
            }

            if (count < into.Length || _takenInTurn >= settings.MaxBatchRecords)
                (_turn, _takenInTurn) = (_turn + 1, 0);
        }

        return count;
    }

    private int Take(PartitionCursor cursor, Span<ConsumedRecord<TKey, TValue>> into)
    {
        int count = 0;
        Offset before = cursor.Position;
        try
        {
            while (count < into.Length && cursor.IsReadable && cursor.Undecodable is null
                && cursor.Buffered.TryPeek(out FetchedBatches? fetched))
            {
                if (cursor.Pending is { } pending)
                {
                    if (!pending.Result.IsCompleted)
                        break;
                    count += TryFinishDecode(cursor, pending, ref into[count]) ? 1 : 0;
                }
                else if (!fetched.TryRead(out FetchedRecord record))
                {
                    (cursor.Position, cursor.PositionEpoch) = (fetched.NextOffset, fetched.LastEpoch);
                    cursor.Buffered.Dequeue().Dispose();
                    state.FetchSignal.Set();
                }
                else if (record.Offset >= cursor.Limit)
                {
                    (cursor.Position, cursor.PositionEpoch) = (cursor.Limit, PartitionCursor.NoEpoch);
                    cursor.DropBuffer();
                }
                else if (cursor.Completed.Length > 0 && Array.BinarySearch(cursor.Completed, record.Offset.Value) >= 0)
                {
                    (cursor.Position, cursor.PositionEpoch) = (record.Offset + 1, fetched.Epoch);
                }
                else if (_async is null
                    ? TryDecode(cursor, record, ref into[count])
                    : TryStartDecode(cursor, record.Copy(cursor.Partition), fetched.Epoch, ref into[count]))
                {
                    cursor.Position = cursor.Delivered = record.Offset + 1;
                    cursor.PositionEpoch = fetched.Epoch;
                    count++;
                }
            }
        }
        catch (Exception e)
        {
            // Whatever the cause, the buffer has moved past records that were not returned: fetch them again.
            cursor.DropBuffer();
            cursor.Error = e is not ProtocolException ? e : new ProtocolException(
                $"{cursor.Partition} can't be read at offset {cursor.Position}: {e.Message}", e);
        }

        if (cursor.Position != before)
        {
            long lag = cursor.Gaps.Distance(cursor.Position.Value, cursor.LogEnd.Value);
            ClientMetrics.Consumed(cursor.Partition, settings.GroupId, count, lag);
        }

        return count;
    }

    private bool TryStartDecode(
        PartitionCursor cursor, ConsumedRecord raw, int epoch, ref ConsumedRecord<TKey, TValue> decoded)
    {
        var result = _async!.DeserializeWithRetriesAsync(raw, options, cursor.DecodeToken);
        if (result.IsCompletedSuccessfully)
        {
            decoded = result.Result;
            return true;
        }

        cursor.Pending = new(raw, epoch, result.AsTask());
        _ = WakeAsync(cursor.Pending.Result);
        return false;
    }

    private async Task WakeAsync(Task decoding)
    {
        await decoding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (state.Lock)
            state.Notify();
    }

    private static bool TryFinishDecode(
        PartitionCursor cursor, PendingDecode pending, ref ConsumedRecord<TKey, TValue> decoded)
    {
        cursor.Pending = null;

        // An earlier loop, with a later end, may have started it.
        if (pending.Raw.Offset >= cursor.Limit)
        {
            (cursor.Position, cursor.PositionEpoch) = (cursor.Limit, PartitionCursor.NoEpoch);
            cursor.DropBuffer();
            return false;
        }

        try
        {
            decoded = ((Task<ConsumedRecord<TKey, TValue>>)pending.Result).GetAwaiter().GetResult();
            cursor.Position = cursor.Delivered = pending.Raw.Offset + 1;
            cursor.PositionEpoch = pending.Epoch;
            return true;
        }
        catch (Exception e)
        {
            cursor.Undecodable = new RecordDeserializationException(pending.Raw, e);
            return false;
        }
    }

    private bool TryDecode(PartitionCursor cursor, in FetchedRecord record, ref ConsumedRecord<TKey, TValue> decoded)
    {
        try
        {
            decoded = new()
            {
                Partition = cursor.Partition,
                Offset = record.Offset,
                Timestamp = record.Time,
                Key = record.View.HasKey ? _keys.Deserialize(record.View.Key) : default!,
                Value = record.View.HasValue ? _values.Deserialize(record.View.Value) : default!,
                HasKey = record.View.HasKey,
                IsTombstone = !record.View.HasValue,
                Headers = FetchedRecord.HeadersOf(record.View, _headerNames),
            };
            return true;
        }
        catch (Exception e)
        {
            cursor.Undecodable = new RecordDeserializationException(record.Copy(cursor.Partition), e);
            return false;
        }
    }
}
