using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;
using Broker.Storage;

namespace Broker.Server.Routing.Transient;

/// <summary>
/// A queue in one broker's memory. Messages leave it by priority and then by arrival, also after a requeue, and expire
/// when they reach its head. Thread-safe.
/// </summary>
/// <param name="changed">Called outside the lock while it has dead letters, or is unused and must be deleted.</param>
internal sealed class TransientQueue(
    QueueRules rules, MemoryBudget memory, TimeProvider time, Action<TransientQueue> changed)
{
    private const int MaxTimerMs = 3_600_000;
    private const int MaxLetterBytes = 256 << 10;

    /// <summary>The time that a consumer has to attach again after its lane has ended.</summary>
    private const int ReturnMs = 5000;

    private readonly Lock _gate = new();
    private readonly long _createdAt = time.GetTimestamp();
    private readonly PriorityQueue<TransientMessage, (long, long)> _ready = new();
    private readonly Dictionary<Guid, Dictionary<long, TransientMessage>> _held = [];
    private readonly Queue<(TransientMessage Message, string Reason)> _letters = [];

    /// <summary>In the order of their arrival. The first is the single active one.</summary>
    private readonly List<Guid> _consumers = [];

    /// <summary>In the order of their next turn.</summary>
    private readonly List<Receive> _waiting = [];

    /// <summary>The unused credit of the consumers that are between fetches, if the length is limited.</summary>
    private readonly Dictionary<Guid, (int Messages, long Until)> _credit = [];
    private ITimer? _timer;
    private long _timerDue = long.MaxValue;
    private long _sequence;
    private long _readyBytes;
    private long _size;
    private long _usedAt;
    private long _awaitedUntil;
    private long _lettersGiven;
    private bool _wasConsumed;
    private bool _hasExclusive;
    private bool _isSendingLetters;
    private bool _isClosed;
    private volatile bool _isUnused;

    public QueueRules Rules => rules;

    /// <summary>The memory of its messages, including the unacknowledged ones and dead letters.</summary>
    public long Size
    {
        get
        {
            lock (_gate)
                return _size;
        }
    }

    /// <summary>It has expired or lost its last consumer, and takes no new one.</summary>
    public bool IsUnused => _isUnused;

    /// <summary>The number of dead letters so far, and of those that no longer wait.</summary>
    public (long Given, long Finished) Letters
    {
        get
        {
            lock (_gate)
                return (_lettersGiven, _lettersGiven - _letters.Count);
        }
    }

    private long Credit => _credit.Count == 0 ? 0 : _credit.Values.Sum(each => each.Until > Now ? each.Messages : 0L);

    private long Now => (long)time.GetElapsedTime(_createdAt).TotalMilliseconds;

    /// <param name="heldByUser">What counts against its creator, if that is more than its own size.</param>
    /// <returns>The positions that the length limit refused; null if none was added for lack of memory.</returns>
    public List<int>? Append(IReadOnlyList<TransientMessage> messages, long heldByUser = 0)
    {
        using Change change = Begin();
        long held = Math.Max(_size, heldByUser);
        if (!FairShare.Allows(memory.Capacity, memory.Used, held, messages.Sum(each => each.Size), isExisting: true))
            return null;
        List<int> refused = [];
        for (int i = 0; i < messages.Count && !_isClosed; i++)
        {
            TransientMessage message = messages[i];
            if (rules.Rejects && rules.IsExceededBy(_ready.Count + 1, _readyBytes + message.BodyBytes, Credit)
                && !_waiting.Exists(CanTake))
            {
                refused.Add(i);
                continue;
            }

            long ttl = Math.Min(message.TtlMs ?? long.MaxValue / 2, rules.TtlMs ?? long.MaxValue);
            message.Sequence = _sequence++;
            message.ExpiresAt =
                ttl > 0 ? Now + ttl + 1 : QueueRules.ZeroTtlExpiry(Now, _consumers.Count > 0 ? 0 : long.MaxValue);
            Charge(message.Size);
            Enqueue(message);
            Dispatch();
        }

        return refused;
    }

    /// <summary>False if it is unused, or this or another consumer is exclusive.</summary>
    public bool TryAttach(Guid holder, bool isExclusive)
    {
        using Change change = Begin();
        if (_consumers.Contains(holder))
            return true;
        if (_isUnused || _hasExclusive || (isExclusive && _consumers.Count > 0))
            return false;
        _consumers.Add(holder);
        (_hasExclusive, _wasConsumed) = (isExclusive, true);
        return true;
    }

    /// <summary>Takes messages for a holder. The receive waits for some until <see cref="End"/>.</summary>
    public Receive BeginReceive(Guid holder, PollLimits limits)
    {
        using Change change = Begin();
        var receive = new Receive(holder, limits);
        _waiting.Add(receive);
        _usedAt = Now;
        return receive;
    }

    public void End(Receive receive)
    {
        lock (_gate)
            _waiting.Remove(receive);
        receive.Done.TrySetResult();
    }

    /// <summary>Ignores the messages that the holder has lost.</summary>
    public void Settle(Guid holder, IReadOnlyList<Acknowledgement> outcomes)
    {
        using Change change = Begin();
        foreach (Acknowledgement each in outcomes)
        {
            if (!_held.TryGetValue(holder, out var held) || !held.Remove(each.First, out TransientMessage? message))
                continue;
            if (each.Type == AcknowledgeType.Accept)
                Charge(-message.Size);
            else if (each.Type == AcknowledgeType.Reject)
                GiveUp(message, ExchangeLetters.Rejected);
            else
                Requeue(message, wasDelivered: !each.IsUnread);
        }
    }

    /// <summary>Ends a consumer, which keeps the messages that it holds.</summary>
    public void Detach(Guid holder)
    {
        using Change change = Begin();
        RemoveConsumer(holder);
    }

    /// <summary>Ends a consumer, and requeues its messages.</summary>
    /// <param name="mayReturn">Only its lane has ended, so the queue does not delete itself yet.</param>
    public void Release(Guid holder, bool mayReturn = false)
    {
        using Change change = Begin();
        if (mayReturn && _consumers.Contains(holder))
            _awaitedUntil = Now + ReturnMs;
        RemoveConsumer(holder);
        _held.Remove(holder, out var held);
        foreach ((_, TransientMessage message) in held ?? [])
            Requeue(message, wasDelivered: true);
    }

    /// <summary>Counts as a use.</summary>
    /// <param name="purges">Then removes the messages that it has counted.</param>
    public QueueCounts Count(bool purges = false)
    {
        using Change change = Begin();
        Dispatch();
        _usedAt = Now;
        QueueCounts counts = new(_ready.Count, _readyBytes, _consumers.Count);
        while (purges && _ready.Count > 0)
            Charge(-Dequeue().Size);
        return counts;
    }

    /// <summary>The oldest dead letters, which stay until <see cref="FinishLetters"/>. Null if none is free.</summary>
    public List<(byte[], string?)>? TakeLetters()
    {
        lock (_gate)
        {
            if (_isSendingLetters || _letters.Count == 0)
                return null;
            (_isSendingLetters, long bytes) = (true, 0);
            return [.. _letters.TakeWhile((each, i) => (bytes += each.Message.Size) <= MaxLetterBytes || i == 0)
                .Select(each => (each.Message.Batch, (string?)each.Reason))];
        }
    }

    public void FinishLetters(int count)
    {
        using Change change = Begin();
        while (count-- > 0 && _letters.TryDequeue(out var sent))
            Charge(-sent.Message.Size);
        _letters.TrimExcess(_letters.Count == 0 ? 0 : _letters.Capacity);
        _isSendingLetters = false;
    }

    /// <summary>Discards all messages, and ends the waits.</summary>
    public void Close()
    {
        using Change change = Begin();
        (_isClosed, _readyBytes) = (true, 0);
        _ready.Clear();
        _held.Clear();
        _letters.Clear();
        _timer?.Dispose();
        Charge(-_size);
    }

    private Change Begin() => new(this, _gate.EnterScope());

    private void Charge(long bytes)
    {
        _size += bytes;
        memory.Reserve(bytes);
    }

    private void Enqueue(TransientMessage message)
    {
        _ready.Enqueue(message, (-Math.Clamp(message.Priority, 0, rules.MaxPriority), message.Sequence));
        _readyBytes += message.BodyBytes;
    }

    private TransientMessage Dequeue()
    {
        TransientMessage message = _ready.Dequeue();
        _readyBytes -= message.BodyBytes;
        if (_ready.Capacity > (4 * _ready.Count) + 64)
            _ready.TrimExcess();
        return message;
    }

    private void Requeue(TransientMessage message, bool wasDelivered)
    {
        message.Failures = Math.Min(message.Failures + (wasDelivered ? 1 : 0), short.MaxValue);
        if (message.Failures >= rules.MaxDeliveries)
            GiveUp(message, ExchangeLetters.DeliveryLimit);
        else
            Enqueue(message);
    }

    private void GiveUp(TransientMessage message, string reason)
    {
        _lettersGiven++;
        if (rules.HasDeadLetterExchange)
            _letters.Enqueue((message, reason));
        else
            Charge(-message.Size);
    }

    private void RemoveConsumer(Guid holder)
    {
        _waiting.RemoveAll(each => each.Holder == holder && each.Done.TrySetResult());
        if (_consumers.Remove(holder) && _consumers.Count == 0)
            (_hasExclusive, _usedAt) = (false, Now);
        _credit.Remove(holder);
    }

    private bool CanTake(Receive receive) =>
        receive.HasRoom && (!rules.HasSingleActiveConsumer || _consumers.IndexOf(receive.Holder) <= 0);

    private void Dispatch()
    {
        for (long now = Now; _ready.TryPeek(out TransientMessage? head, out _);)
        {
            if (head.ExpiresAt <= now)
                GiveUp(Dequeue(), ExchangeLetters.Expired);
            else if (_waiting.Find(CanTake) is { } receive)
                Assign(Dequeue(), receive);
            else if (!rules.Rejects && rules.IsExceededBy(_ready.Count, _readyBytes, Credit))
                GiveUp(Dequeue(), ExchangeLetters.Overflow);
            else
                return;
        }
    }

    private void Assign(TransientMessage message, Receive receive)
    {
        if (!_held.TryGetValue(receive.Holder, out var held))
            _held[receive.Holder] = held = [];
        held.Add(message.Sequence, message);
        receive.Add(message);
        if ((rules.MaxLength ?? rules.MaxBytes) is not null)
            _credit[receive.Holder] = (receive.Credit, Now + QueueRules.CreditGraceMs);
        _waiting.Remove(receive);
        _waiting.Add(receive);
    }

    /// <summary>Returns whether the owner has work to do.</summary>
    private bool Advance()
    {
        Dispatch();
        _waiting.RemoveAll(each => (each.Batches.Count > 0 || _isClosed) && each.Done.TrySetResult());
        long? endsAt = _consumers.Count > 0 || _isUnused ? null
            : rules.AutoDeletes && _wasConsumed ? 0
            : _usedAt + rules.ExpiresMs;
        long unusedAt = Math.Max(endsAt ?? long.MaxValue, _awaitedUntil);
        _isUnused |= unusedAt <= Now;
        long due = Math.Min(unusedAt, _ready.TryPeek(out TransientMessage? head, out _) ? head.ExpiresAt : unusedAt);
        if (!rules.Rejects && rules.IsExceededBy(_ready.Count, _readyBytes, credit: 0))
            due = Math.Min(due, Now + QueueRules.CreditGraceMs);
        if (due < Math.Min(_timerDue, long.MaxValue / 2) && !_isClosed)
        {
            _timerDue = due;
            _timer?.Dispose();
            var wait = TimeSpan.FromMilliseconds(Math.Clamp(due - Now, 1, MaxTimerMs));
            _timer = time.CreateTimer(_ => OnTimer(), null, wait, Timeout.InfiniteTimeSpan);
        }

        return !_isClosed && (_isUnused || (_letters.Count > 0 && !_isSendingLetters));
    }

    private void OnTimer()
    {
        using Change change = Begin();
        _timerDue = long.MaxValue;
    }

    private void Notify() => changed(this);

    /// <summary>One request for messages. Read them once it is done.</summary>
    public sealed class Receive(Guid holder, PollLimits limits)
    {
        private long _bytes;

        public Guid Holder => holder;

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<ReadOnlyMemory<byte>> Batches { get; } = [];

        /// <summary>The sequence and the earlier deliveries of each message.</summary>
        public List<AcquiredRange> Ranges { get; } = [];

        public int Credit => QueueRules.CreditAfter(limits.MaxRecords, Batches.Count);

        public bool HasRoom => Batches.Count < limits.MaxRecords && _bytes < limits.MaxBytes;

        public void Add(TransientMessage message)
        {
            Batches.Add(message.Batch);
            Ranges.Add(new(message.Sequence, message.Sequence, (short)message.Failures));
            _bytes += message.Size;
        }
    }

    /// <summary>Holds the lock, and at its end serves the waiting receives and sets the timer.</summary>
    private readonly ref struct Change(TransientQueue queue, Lock.Scope scope)
    {
        private readonly Lock.Scope _scope = scope;

        public void Dispose()
        {
            bool hasWork;
            using (_scope)
                hasWork = queue.Advance();
            if (hasWork)
                queue.Notify();
        }
    }
}
