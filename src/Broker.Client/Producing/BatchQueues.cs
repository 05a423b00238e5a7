using System.Collections.Concurrent;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Producing;

/// <summary>All partitions' queues under one lock, and the signal that wakes the sender.</summary>
internal sealed class BatchQueues(ClientOptions options, ProducerOptions settings, BufferBudget budget)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TopicPartition, PartitionQueue> _queues = [];
    private readonly ConcurrentDictionary<TopicPartition, BufferBudget> _partitionBudgets = [];
    private readonly ILogger _log = options.CreateLogger();
    private readonly ConcurrentQueue<(int Records, Exception Error)> _unlogged = [];
    private readonly SemaphoreSlim _changed = new(0);
    private readonly long _linger = Deadlines.Ticks(options, settings.Linger);
    private readonly long _minPipelineLinger = Deadlines.Ticks(options, TimeSpan.FromMilliseconds(5));
    private readonly long _maxPipelineIdle = Deadlines.Ticks(options, TimeSpan.FromSeconds(1));
    private readonly CancellationTokenSource _aborted = new();
    private int _flushing;
    private Exception? _postError;
    private Exception? _lastPostError;
    private Exception? _rejection;

    /// <summary>While set, batches fail with this instead of being sent, as in a transaction that failed.</summary>
    public Exception? Rejection => Volatile.Read(ref _rejection);

    /// <summary>The latest failure of a posted record, whether or not it was reported.</summary>
    public Exception? LastPostError => Volatile.Read(ref _lastPostError);

    /// <summary>Ends the requests in flight after <see cref="Abort"/>.</summary>
    public CancellationToken Aborted => _aborted.Token;

    public BufferBudget BudgetOf(TopicPartition partition) =>
        _partitionBudgets.GetOrAdd(partition, static (_, bytes) => new(bytes), settings.PartitionBufferBytes);

    /// <param name="topic">The topic whose partitions the record was placed among; null keeps the last one.</param>
    public ProducerBatch Append(TopicPartition partition, in OutgoingRecord record, int size, TopicId? topic = null)
    {
        ProducerBatch batch;
        bool wake;
        lock (_lock)
        {
            if (!_queues.TryGetValue(partition, out PartitionQueue? queue))
            {
                _queues.Add(partition, queue = new PartitionQueue(partition, settings));
            }

            queue.PlacedFor = topic ?? queue.PlacedFor;
            (batch, bool filled) = queue.Append(record, size, options.Clock.GetTimestamp());
            wake = batch.RecordCount == 1 || filled;
        }

        if (wake)
        {
            Wake();
        }

        return batch;
    }

    /// <summary>Removes the batches of partitions that a recreated topic lacks, unless one is in flight.</summary>
    /// <param name="unsettled">Receives the topics that still have such batches.</param>
    public List<(TopicPartition Partition, ProducerBatch Batch)> TakeOrphans(
        ClusterSnapshot cluster, HashSet<string> unsettled)
    {
        List<(TopicPartition, ProducerBatch)> taken = [];
        lock (_lock)
        {
            foreach (PartitionQueue queue in _queues.Values.Where(queue => queue.IsOrphanIn(cluster)))
            {
                if (queue.InFlight is not null)
                    unsettled.Add(queue.Partition.Topic);
                while (queue.InFlight is null && queue.TakeExpired(long.MaxValue) is { } batch)
                {
                    queue.AbandonIdentity(batch);
                    taken.Add((queue.Partition, batch));
                }
            }
        }

        return taken;
    }

    /// <summary>Waits for the batches that exist now, however many are added meanwhile.</summary>
    public Task FlushAsync(CancellationToken token)
    {
        lock (_lock)
        {
            return FlushAsync([.. _queues.Values.SelectMany(queue => queue.Batches)], token);
        }
    }

    /// <summary>Suspends lingering until these batches are done, and returns their errors.</summary>
    public async Task<Exception?[]> FlushAsync(IEnumerable<ProducerBatch> batches, CancellationToken token)
    {
        Interlocked.Increment(ref _flushing);
        try
        {
            Wake();
            return await Task.WhenAll(batches.Select(batch => batch.Done)).WaitAsync(token).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _flushing);
        }
    }

    public void Reject(Exception cause)
    {
        Interlocked.CompareExchange(ref _rejection, cause, null);
        Wake();
    }

    /// <summary>Fails all batches for good, including those in flight.</summary>
    public void Abort(RequestException cause)
    {
        Reject(cause);
        lock (_lock)
        {
            // A request that is stuck in a socket write fails too late for disposal to report it.
            if (_queues.Values.FirstOrDefault(queue => queue.Sent.Any(each => each.HasPostedRecords)) is { } sending)
                RecordFailure(cause.ForWrite(sending.Partition, mayBeWritten: true), isPosted: true);
        }

        Blocked(cause, isFinal: true);
        _aborted.Cancel();
    }

    /// <summary>One entry for each partition that has records.</summary>
    public (string Topic, int Count)[] CountRecords()
    {
        lock (_lock)
        {
            return
            [
                .. from queue in _queues.Values
                   where !queue.IsEmpty
                   select (queue.Partition.Topic, queue.Batches.Sum(batch => batch.RecordCount)),
            ];
        }
    }

    public void ClearRejection() => Volatile.Write(ref _rejection, null);

    /// <summary>The first failure of a posted record since the last call.</summary>
    public Exception? TakePostError() => Interlocked.Exchange(ref _postError, null);

    /// <summary>A record that fails also fails its transaction.</summary>
    public void RecordFailure(Exception cause, bool isPosted)
    {
        if (isPosted)
        {
            Volatile.Write(ref _lastPostError, cause);
            Interlocked.CompareExchange(ref _postError, cause, null);
        }

        if (settings.TransactionalId is not null)
            Reject(cause);
    }

    /// <summary>Records why batches wait for metadata or a producer id; fails them if retrying is useless.</summary>
    public void Blocked(Exception cause, bool isFinal)
    {
        lock (_lock)
        {
            foreach (PartitionQueue queue in _queues.Values.Where(queue => !queue.IsEmpty))
            {
                queue.LastError = cause;
                if (isFinal)
                    FailWaiting(queue, cause);
            }
        }
    }

    /// <summary>Call it without the lock, because a log sink may send records through this producer.</summary>
    public void LogFailures()
    {
        for (int left = _unlogged.Count; left > 0 && _unlogged.TryDequeue(out var failure); left--)
            _log.SendFailed(failure.Records, failure.Error.Message);
    }

    public void Wake() => _changed.Release();

    /// <summary>Waits until something changed or the time has come.</summary>
    public async Task WaitAsync(long? until, CancellationToken token)
    {
        TimeSpan wait = Timeout.InfiniteTimeSpan;
        if (until is { } at)
        {
            long ticks = at - options.Clock.GetTimestamp();
            if (ticks <= 0)
            {
                return;
            }

            wait = TimeSpan.FromMilliseconds(
                Math.Max(1, Math.Ceiling(1000.0 * ticks / options.Clock.TimestampFrequency))
            );
        }

        if (await _changed.WaitAsync(wait, token).ConfigureAwait(false))
        {
            while (_changed.Wait(0, CancellationToken.None))
            {
                // Many changes are one reason to look.
            }
        }
    }

    /// <summary>Takes every batch that may go now, by leader; partitions without a leader stay.</summary>
    /// <param name="snapshot">Who leads.</param>
    /// <param name="currentIdentity">
    /// For batches that are numbered now. It is read under the lock, so that a record of the next transaction never
    /// gets the epoch of the previous one.
    /// </param>
    /// <param name="ready">Gets the batches.</param>
    /// <returns>When to look again, and whether some partition has no leader or needs another identity.</returns>
    public SendPlan Collect(
        ClusterSnapshot snapshot,
        Func<ProducerIdentity> currentIdentity,
        Dictionary<BrokerId, List<SentBatch>> ready
    )
    {
        long now = options.Clock.GetTimestamp();
        SendPlan plan = default;
        bool flushesAll = Volatile.Read(ref _flushing) > 0 || budget.HasWaiters;
        lock (_lock)
        {
            ProducerIdentity identity = currentIdentity();
            if (!identity.IsValidIn(snapshot.ClusterId))
                identity = ProducerIdentity.None;
            foreach (PartitionQueue queue in _queues.Values)
            {
                Expire(queue, now, snapshot);
                queue.ExpirePipelining(now);
                queue.FollowCluster(snapshot);
                bool flushing = flushesAll || BudgetOf(queue.Partition).HasWaiters;
                PartitionLeader? leader = snapshot.LeaderOf(queue.Partition);
                if (queue.ReadyAt(_linger, flushing, leader?.Epoch ?? Term.Zero) is not { } at)
                {
                    continue;
                }

                if (at > now)
                {
                    plan = plan with { NextLook = Math.Min(plan.NextLook ?? long.MaxValue, at) };
                }
                else if (
                    settings.Idempotent && (identity == ProducerIdentity.None || queue.NeedsIdentityOtherThan(identity))
                )
                {
                    plan = plan with { NeedsIdentity = true };
                }
                else if (
                    leader is null
                    || leader.Value.Broker == BrokerId.None
                    || !snapshot.Brokers.ContainsKey(leader.Value.Broker)
                )
                {
                    plan = plan with { Leaderless = plan.Leaderless + 1 };
                }
                else
                {
                    ProducerBatch batch = queue.Take(identity, leader.Value.Epoch);
                    batch.Topic ??= snapshot.IdOf(queue.Partition.Topic);
                    batch.SentAt = now;
                    ListFor(ready, leader.Value.Broker).Add(new(queue, batch));

                    // A request holds one batch of a partition, so the next one needs another pass.
                    if (queue.ReadyAt(_linger, flushing, leader.Value.Epoch) is { } next)
                        plan = plan with { NextLook = Math.Min(plan.NextLook ?? long.MaxValue, next) };
                }
            }
        }

        return plan;
    }

    public void Complete(SentBatch sent, Offset baseOffset, bool isThrottled = false)
    {
        // Before the batch leaves its queue, so that a flush never returns ahead of the records' tasks.
        (PartitionQueue queue, ProducerBatch batch) = sent;
        ClientMetrics.Sent(queue.Partition, batch.RecordCount, options.Clock.GetElapsedTime(batch.CreatedAt), null);
        Release(queue.Partition, batch.ReservedBytes);
        batch.Complete(queue.Partition, baseOffset);
        lock (_lock)
        {
            // Small batches are spread over the round trip. On a fast link they wait for the response, and grow.
            long roundTrip = options.Clock.GetTimestamp() - batch.SentAt;
            queue.PipelineLinger = Math.Max(_minPipelineLinger, roundTrip / settings.MaxInFlightPerPartition);

            // Requests that wait out a throttle are sent in any order, and rejected ones would use up the quota.
            queue.PipelineUntil = isThrottled ? long.MinValue : batch.SentAt + roundTrip + _maxPipelineIdle;
            queue.Acknowledge(batch);
            FailIfRejected(queue);
        }

        Wake();
    }

    /// <inheritdoc cref="PartitionQueue.TryRetryPipelined"/>
    public bool TryRetryPipelined(SentBatch sent, Exception cause)
    {
        lock (_lock)
        {
            if (!sent.Queue.TryRetryPipelined(sent.Batch))
                return false;
            sent.Queue.LastError ??= cause;
            FailIfRejected(sent.Queue);
        }

        ClientMetrics.Retried(sent.Queue.Partition, cause);
        Wake();
        return true;
    }

    public void Fail(PartitionQueue queue, Exception cause)
    {
        lock (_lock)
        {
            Fail(queue, queue.InFlight!, cause);
            queue.Done();
        }

        Wake();
    }

    public void Split(PartitionQueue queue)
    {
        lock (_lock)
        {
            queue.Split();
            FailIfRejected(queue);
        }

        Wake();
    }

    /// <summary>Fails the invalid records of the batch in flight, which is unwritten, and resends the rest.</summary>
    /// <param name="invalid">At least one, with distinct indexes in ascending order.</param>
    public void FailRecords(PartitionQueue queue, ErrorCode code, RecordError[] invalid)
    {
        RequestException[] errors =
        [
            .. invalid.Select(each =>
                new RequestException(code, $"the broker rejected record {each.Index} of its batch", each.Message)
                {
                    RecordErrors = [each],
                }.ForWrite(queue.Partition, mayBeWritten: false)),
        ];
        HashSet<int> indexes = [.. invalid.Select(each => each.Index)];
        lock (_lock)
        {
            ProducerBatch rejected = queue.Extract(indexes.Contains);

            // A flush reports the error of a posted record, and not that of a send which shared its batch.
            Finish(queue, rejected, errors[rejected.FirstPosted ?? 0], errors);
            FailIfRejected(queue);
        }

        Wake();
    }

    /// <summary>Another try after a pause, under an identity of which no broker has heard.</summary>
    public void Renumber(PartitionQueue queue)
    {
        lock (_lock)
        {
            queue.InFlight!.Unseal();
            queue.AbandonIdentity(queue.InFlight);
        }

        Requeue(queue);
    }

    /// <summary>Another try after a pause.</summary>
    /// <param name="atOnce">A newer leader is known: there is nothing to wait for.</param>
    public void Requeue(PartitionQueue queue, bool atOnce = false)
    {
        lock (_lock)
        {
            if (atOnce)
            {
                queue.Requeue(notBefore: 0);
            }
            else
            {
                Backoff backoff = queue.Backoff ?? new Backoff(options);
                TimeSpan pause = backoff.Next();
                queue.Backoff = backoff;
                queue.Requeue(Deadlines.After(options, pause));
            }

            FailIfRejected(queue);
        }

        Wake();
    }

    public void Release(TopicPartition partition, long bytes)
    {
        budget.Release(bytes);
        BudgetOf(partition).Release(bytes);
    }

    private void Expire(PartitionQueue queue, long now, ClusterSnapshot snapshot)
    {
        long deadline = now - Deadlines.Ticks(options, settings.DeliveryTimeout);
        while (queue.TakeExpired(deadline) is { } batch)
        {
            string cause = snapshot.Errors.TryGetValue(queue.Partition.Topic, out ErrorCode code)
                ? ErrorText.MessageFor(code)
                : queue.LastError?.Message ?? (snapshot.AddressOfLeader(queue.Partition) is null
                    ? "the partition has no leader"
                    : settings.Linger >= settings.DeliveryTimeout
                    ? $"Linger is {settings.Linger}; set it below DeliveryTimeout, as hh:mm:ss"
                    : "earlier requests have not completed");
            string what = $"not acknowledged within {settings.DeliveryTimeout.TotalSeconds:0.#} s";
            Fail(queue, batch, new RequestException(ErrorCode.RequestTimedOut, what, cause, queue.LastError));
        }

        FailIfRejected(queue);
    }

    // Follows every return of a batch to its queue, because after an abort the sender may have stopped.
    private void FailIfRejected(PartitionQueue queue)
    {
        if (Rejection is { } rejection)
            FailWaiting(queue, rejection);
    }

    private void FailWaiting(PartitionQueue queue, Exception cause)
    {
        while (queue.TakeExpired(long.MaxValue) is { } batch)
        {
            Fail(queue, batch, cause);
        }
    }

    private void Fail(PartitionQueue queue, ProducerBatch batch, Exception cause)
    {
        if (batch.IsSealed)
        {
            queue.AbandonIdentity(batch);
        }

        Finish(queue, batch, (cause as RequestException)?.ForWrite(queue.Partition, batch.MayBeWritten) ?? cause, null);
    }

    private void Finish(PartitionQueue queue, ProducerBatch batch, Exception error, RequestException[]? invalid)
    {
        RecordFailure(error, batch.HasPostedRecords);
        _unlogged.Enqueue((batch.RecordCount, error));
        ClientMetrics.Sent(queue.Partition, batch.RecordCount, options.Clock.GetElapsedTime(batch.CreatedAt), error);
        Release(queue.Partition, batch.ReservedBytes);
        batch.Fail(error, invalid);
    }

    private static List<SentBatch> ListFor(Dictionary<BrokerId, List<SentBatch>> ready, BrokerId broker)
    {
        if (!ready.TryGetValue(broker, out List<SentBatch>? list))
        {
            ready.Add(broker, list = []);
        }

        return list;
    }
}
