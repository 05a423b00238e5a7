using Broker.Metadata;
using Broker.Metadata.Exchanges.Policies;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Discarding;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.State;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Queues.Transient;

/// <summary>
/// A queue that one broker owns: a <see cref="SharePartition"/> over a <see cref="LocalStore"/>. This class adds what
/// a topic does for a replicated queue: it admits writes, and decides when the queue is unused. Thread-safe.
/// </summary>
internal sealed class TransientQueue : Deadline
{
    /// <summary>The time that a consumer has to attach again after its lane has ended.</summary>
    private const int ReturnMs = 5000;
    private const int MaxTimerMs = 3_600_000;
    private const int LetterCheckMs = 250;

    private readonly Lock _gate = new();
    private readonly QueueResources _resources;
    private readonly Action<TransientQueue> _unused;
    private readonly Turns _limitedAppends = new(1);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _usedAt;
    private long _awaitedUntil;
    private bool _wasConsumed;
    private bool _isEndedByClient;
    private volatile bool _isUnused;

    /// <param name="unused">Called once, when the queue has expired or lost its last consumer.</param>
    public TransientQueue(
        string name, QueueRules rules, SpillFiles files, QueueResources resources, Action<TransientQueue> unused)
    {
        (_resources, _unused) = (resources, unused);
        Store = new(name, rules, new(resources.MaxEntries, resources.Budgets.ShareState, name), files);
        Share = new(Store, name, default, new ShareLedger(0), new DeliveryCounts(), resources);
    }

    public LocalStore Store { get; }

    public SharePartition Share { get; }

    /// <summary>Its creator; null if that is anonymous.</summary>
    public string? User { get; init; }

    /// <summary>False for the queue of a direct reply-to consumer, which is not in the metadata.</summary>
    public bool IsDeclared { get; init; }

    /// <summary>It takes no new message or consumer, and is being deleted.</summary>
    public bool IsUnused => _isUnused;

    public Task Closed => _closed.Task;

    /// <summary>The policies from which its rules were derived.</summary>
    public AppliedPolicies? Policies { get; set; }

    private QueueRules Rules => Store.Rules;

    private bool HasPendingLetters => Share.Describe().PendingDeadLetters > 0;

    /// <returns>The positions of the records that the length limit refused; null if the queue has ended.</returns>
    public async ValueTask<List<int>?> AppendAsync(ReadOnlyMemory<byte> batches)
    {
        if (Rules.OfRefused == Overflow.DropOldest)
            return Append(batches, default, credit: 0, [], []);
        using var turn = await _limitedAppends.EnterAsync(CancellationToken.None);
        // In this order, a concurrent fetch can only make the limit too generous.
        long credit = Share.Consumers.Credit;
        UInt128[] ids = Rules.Deduplicates ? MessageIds.In(batches) : [];
        bool[] found = ids is [] ? [] : await MessageIds.FindAsync(Share, ids);
        HashSet<UInt128> known = [.. ids.Where((_, i) => found[i])];
        return Append(batches, await BacklogCounter.CountReadyAsync(Share), credit, ids, known);
    }

    /// <summary>Counts as a use. False if the queue is unused, or this or another consumer is exclusive.</summary>
    public bool TryAttach(string member, ConsumerIdentity identity, in CallContext call)
    {
        lock (_gate)
        {
            if (_isUnused || (!identity.IsPassive && !Share.Consumers.TryJoin(member, identity, call)))
                return false;
            _wasConsumed |= !identity.IsPassive;
        }

        if (identity.IsPassive)
            Touch();
        return true;
    }

    /// <summary>For a client's deletion. Returns why it is refused, or else the final count of messages.</summary>
    public async ValueTask<(ErrorCode Refusal, long Messages)> EndAsync(bool ifUnused, bool ifEmpty)
    {
        while (true)
        {
            long end = Store.EndOf(readCommitted: false);
            long messages = (await BacklogCounter.CountReadyAsync(Share)).Records;
            lock (_gate)
            {
                long added = Store.EndOf(readCommitted: false) - end;

                // The backlog includes pending dead letters, and messages on their way to a consumer.
                if (!_isUnused && ifEmpty && Share.Describe().Backlog > 0)
                    return (ErrorCode.PolicyViolation, 0);
                if (!_isUnused && ifUnused && Share.Consumers.Count() > 0)
                    return (ErrorCode.NonEmptyGroup, 0);

                // The count may have missed a concurrent append. The next one cannot.
                _isUnused = _isEndedByClient = true;
                if (added == 0)
                    return (ErrorCode.None, messages);
            }
        }
    }

    /// <summary>Keeps an unused queue whose last messages have become dead letters that must wait.</summary>
    public bool TryReopen()
    {
        lock (_gate)
        {
            if (_isEndedByClient || !HasPendingLetters)
                return false;
            _isUnused = false;
        }

        Expired();
        return true;
    }

    /// <summary>Restarts the wait for its expiry. Call it also after a consumer has left.</summary>
    /// <param name="awaitsReturn">Only a consumer's lane has ended, so the queue does not delete itself yet.</param>
    public void Touch(bool awaitsReturn = false)
    {
        lock (_gate)
        {
            _usedAt = Share.Uptime;
            _awaitedUntil = awaitsReturn ? _usedAt + ReturnMs : _awaitedUntil;
        }

        Expired();
    }

    /// <summary>Discards all messages, and ends the waiting fetches.</summary>
    public void Close()
    {
        Share.Close();
        Store.Close();
        Store.Budget.Close();
        lock (_gate)
            _resources.Deadlines.Remove(this);
        _closed.TrySetResult();
    }

    protected internal override void Expired()
    {
        lock (_gate)
        {
            long? endsAt = Rules.AutoDeletes && _wasConsumed ? 0 : _usedAt + Rules.ExpiresMs;
            if (endsAt is null || _isUnused || Share.IsClosed || Share.Consumers.Count() > 0)
                return;
            long waitMs = Math.Min(Math.Max(endsAt.Value, _awaitedUntil) - Share.Uptime, MaxTimerMs);
            if (waitMs <= 0 && HasPendingLetters)
                waitMs = LetterCheckMs;
            _resources.Deadlines.Remove(this);
            if (waitMs > 0)
            {
                _resources.Deadlines.Add(this, _resources.Deadlines.After(TimeSpan.FromMilliseconds(waitMs + 2)));
                return;
            }

            _isUnused = true;
        }

        ClusterImage image = _resources.Cluster.Image;
        string rule = (Rules.AutoDeletes && _wasConsumed) || image.FindQueue(Rules.Declaration) is not { } own
            ? "auto-delete (queue declaration)"
            : JobDiscards.Explain(own, RuleResolver.Expiry, Rules.ExpiresMs);
        _resources.Discards.Log.Add(
            $"transient queue {AuditLog.Escape(Share.Topic)}", DiscardReason.UnusedQueue, Share.Describe().Backlog,
            rule);
        _unused(this);
    }

    /// <summary>Stores the records as one batch with this broker's time, from which their TTL counts.</summary>
    /// <param name="ids">By position, if the queue deduplicates.</param>
    /// <param name="known">The queue will drop the records with these ids, so the limits do not apply.</param>
    private List<int>? Append(
        ReadOnlyMemory<byte> batches, (long Records, long Bytes) waiting, long credit, UInt128[] ids,
        HashSet<UInt128> known)
    {
        List<int> refused = [];
        (long now, int position) = (_resources.Now, 0);
        using var reader = new RecordBatchReader();
        using var builder = new RecordBatchBuilder();
        foreach (ReadOnlyMemory<byte> batch in StoredBatches.In(batches))
        {
            for (reader.Open(batch); reader.TryRead(out RecordView record); position++)
            {
                (long Records, long Bytes) next = (waiting.Records + 1, waiting.Bytes + record.Value.Length);
                UInt128 id = position < ids.Length ? ids[position] : 0;
                if (known.Contains(id))
                {
                    next = waiting;
                }
                else if (Rules.OfRefused != Overflow.DropOldest && Rules.IsExceededBy(next.Records, next.Bytes, credit))
                {
                    refused.Add(position);
                    continue;
                }

                builder.Append(now, record);
                waiting = next;
                if (id != 0)
                    known.Add(id);
            }
        }

        if (builder.RecordCount == 0)
            return refused;

        byte[] built = builder.Build().ToArray();
        lock (_gate)
        {
            if (_isUnused || Share.IsClosed)
                return null;
            Store.Append(built, builder.RecordCount);
        }

        Share.OnAppended();

        return refused;
    }
}
