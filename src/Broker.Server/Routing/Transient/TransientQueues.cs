using Broker.Metadata.Exchanges;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Services.Queues;
using Broker.Storage;

namespace Broker.Server.Routing.Transient;

/// <summary>The transient queues that this broker owns. One takes memory from its first call on. Thread-safe.</summary>
/// <param name="declared">Returns a queue while the metadata assigns it to this process.</param>
internal sealed class TransientQueues(
    Func<Guid, QueueDeclaration?> declared, MemoryBudget memory, DeadLetterSender deadLetters, TimeProvider time)
{
    private static readonly QueueResult Ok = new(0, ErrorCode.None);
    private static readonly QueueResult Gone = new(0, ErrorCode.UnknownTopicOrPartition, "The queue was deleted.");
    private static readonly TimeSpan SweepDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningTime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, Entry> _queues = [];
    private bool _isSweeping;
    private bool _isClosed;
    private long? _refusedAt;

    /// <summary>Removes an unused queue from the metadata.</summary>
    public Func<QueueDeclaration, Task> Delete { private get; set; } = static _ => Task.CompletedTask;

    public MemoryBudget Memory => memory;

    /// <summary>The number of queues, whether memory has lately run out, and why dead letters wait.</summary>
    public (int Queues, bool IsFull, string? LetterError) Describe()
    {
        lock (_gate)
        {
            return (
                _queues.Count,
                _refusedAt is { } at && time.GetElapsedTime(at) < WarningTime,
                _queues.Values.Select(each => each.LetterError).FirstOrDefault(error => error is not null));
        }
    }

    /// <summary>Adds a queue that is not in the metadata, until <see cref="Remove"/>.</summary>
    public void AddUndeclared(Guid id, string? user)
    {
        lock (_gate)
            _queues[id] = new(new(new(id), memory, time, OnChanged), user, isDeclared: false);
    }

    public void Remove(Guid id)
    {
        Entry? entry;
        lock (_gate)
            _queues.Remove(id, out entry);
        entry?.Queue.Close();
        entry?.Removed.SetResult();
    }

    /// <summary>Frees the deleted queues shortly. A burst of changes shares one pass.</summary>
    public void OnMetadataChanged()
    {
        lock (_gate)
        {
            if (_isSweeping || _queues.Count == 0)
                return;
            _isSweeping = true;
        }

        _ = SweepAsync();
    }

    public void Close()
    {
        Guid[] all;
        lock (_gate)
            (_isClosed, all) = (true, [.. _queues.Keys]);
        Array.ForEach(all, Remove);
    }

    public QueueResult Append(TransientAppendCall call)
    {
        if (Find(call.Topic.Value) is not { } entry)
            return Gone;
        using var reader = new RecordBatchReader();
        List<TransientMessage> messages =
        [
            .. StoredBatches.In(call.Batch.Buffer.Memory.Slice(call.Batch.Start, call.Batch.Length))
                .Select(batch => TransientMessage.Read(reader, batch)),
        ];
        if (messages.Exists(each => each.Size > memory.Capacity))
            return new(0, ErrorCode.MessageTooLarge, $"Transient queues hold at most {memory.Capacity} bytes.");
        if (entry.Queue.Append(messages, HeldByUser(entry, messages.Sum(each => each.Size))) is { } refused)
            return Ok with { Ranges = refused.ConvertAll(index => new AcquiredRange(index, index, 0)) };
        lock (_gate)
            _refusedAt = time.GetTimestamp();
        return new(0, ErrorCode.PolicyViolation, "The memory for transient queues is full. Consume or purge them.");
    }

    /// <summary>Takes effect before it first yields, so calls keep their order.</summary>
    public async ValueTask<QueueResult> RunAsync(TransientCall call, SessionLocks locks)
    {
        if (Find(call.Topic.Value) is not { Queue: var queue } entry)
            return Gone;
        QueueResult result = Ok;
        switch (call.Action)
        {
            case TransientAction.Count or TransientAction.Purge:
                result = Ok with { Counts = queue.Count(call.Action == TransientAction.Purge) };
                break;
            case TransientAction.Settle:
                queue.Settle(call.Holder, call.Acknowledgements);
                if (call.Acknowledgements.Any(static each => each.Type == AcknowledgeType.Reject))
                    await AwaitLettersAsync(entry, call.Caller.Timeout);
                break;
            case TransientAction.Detach:
                queue.Detach(call.Holder);
                break;
            case TransientAction.Get:
                return await ReceiveAsync(queue, call, locks);
            case TransientAction.Consume or TransientAction.ConsumeExclusively:
                if (queue.TryAttach(call.Holder, call.Action == TransientAction.ConsumeExclusively))
                    return await ReceiveAsync(queue, call, locks);
                result = new(0, SoleConsumers.Refused, "The queue is in exclusive use.");
                break;
            default:
                return new(0, ErrorCode.UnsupportedVersion);
        }

        // The caller may declare the name again at once.
        return !queue.IsUnused ? result
            : await entry.Removed.Task.WithinAsync(call.Caller.Timeout, time, CancellationToken.None) ? Gone
            : new(0, ErrorCode.RequestTimedOut, "The deletion of the unused queue waits for the metadata quorum.");
    }

    private async Task<QueueResult> ReceiveAsync(TransientQueue queue, TransientCall call, SessionLocks locks)
    {
        TransientQueue.Receive receive = queue.BeginReceive(call.Holder, call.Limits);
        locks.Add(call.Holder, queue);
        if (call.Limits.Wait > TimeSpan.Zero && !receive.Done.Task.IsCompleted)
        {
            using (call.Caller.Cancellation.Register(() => queue.End(receive)))
                await receive.Done.Task.WithinAsync(call.Limits.Wait, time, CancellationToken.None);
        }

        queue.End(receive);
        return Ok with { Records = new(receive.Batches), Ranges = receive.Ranges };
    }

    /// <summary>A user's queues count together, so that many small ones cannot take the reserve of others.</summary>
    private long HeldByUser(Entry entry, long growth)
    {
        if (entry.User is null || memory.Used + growth <= memory.Capacity)
            return 0;
        Entry[] others;
        lock (_gate)
            others = [.. _queues.Values.Where(each => each != entry && each.User == entry.User)];
        long[] sizes = Array.ConvertAll(others, each => each.Queue.Size);
        return FairShare.HeldByPrincipal(entry.Queue.Size + sizes.Sum(), sizes.DefaultIfEmpty().Max(), growth);
    }

    private Entry? Find(Guid id)
    {
        lock (_gate)
        {
            if (_queues.TryGetValue(id, out Entry? entry) && !entry.IsDeclared)
                return entry;
            return _isClosed || declared(id) is not { } queue
                ? null
                : entry ?? (_queues[id] =
                    new(new(QueueRules.Of(queue), memory, time, OnChanged), queue.Principal, isDeclared: true));
        }
    }

    private async Task SweepAsync()
    {
        await Task.Delay(SweepDelay, time);
        Guid[] all;
        lock (_gate)
            (_isSweeping, all) = (false, [.. _queues.Keys]);
        foreach (Guid id in all.Where(id => Find(id) is null))
            Remove(id);
    }

    private void OnChanged(TransientQueue queue)
    {
        if (Find(queue.Rules.Id) is not { } entry)
            return;
        if (queue.TakeLetters() is { } letters)
            _ = SendLettersAsync(entry, letters);
        if (queue.IsUnused && entry.TryBeginDeletion())
            _ = DeleteAsync(entry);
    }

    private async Task SendLettersAsync(Entry entry, List<(byte[], string?)> letters)
    {
        await Task.Yield();
        entry.LetterError = await deadLetters.Republish(new(entry.Queue.Rules.Id, letters, error =>
        {
            entry.LetterError = error;
            return !entry.Removed.Task.IsCompleted;
        }));
        if (entry.LetterError is not null)
            await Task.Delay(RetryDelay, time);
        entry.Queue.FinishLetters(entry.LetterError is null ? letters.Count : 0);
    }

    /// <summary>A client may delete its queue, or leave, right after it has rejected messages.</summary>
    private async Task AwaitLettersAsync(Entry entry, TimeSpan timeout)
    {
        (long start, long given) = (time.GetTimestamp(), entry.Queue.Letters.Given);
        for (int ms = 1; IsPending() && time.GetElapsedTime(start) < timeout; ms = Math.Min(2 * ms, 64))
            await Task.Delay(TimeSpan.FromMilliseconds(ms), time);

        bool IsPending() => entry.Queue.Letters.Finished < given && entry.LetterError is null;
    }

    private async Task DeleteAsync(Entry entry)
    {
        await AwaitLettersAsync(entry, WarningTime);
        Guid id = entry.Queue.Rules.Id;
        for (int attempt = 0; Find(id) is not null && declared(id) is { } queue; attempt++)
        {
            await Task.Delay(attempt == 0 ? TimeSpan.Zero : RetryDelay, time);
            await Delete(queue);
        }

        Remove(id);
    }

    private sealed class Entry(TransientQueue queue, string? user, bool isDeclared)
    {
        private bool _isDeleting;

        public TransientQueue Queue => queue;

        /// <summary>Its creator; null if that is anonymous.</summary>
        public string? User => user;

        public bool IsDeclared => isDeclared;

        public TaskCompletionSource Removed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string? LetterError { get; set; }

        public bool TryBeginDeletion() => !Interlocked.Exchange(ref _isDeleting, true);
    }
}
