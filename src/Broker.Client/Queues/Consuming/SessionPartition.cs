using Broker.Client.Transactions;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Queues.Consuming;

/// <summary>
/// The locks and unsent acknowledgements of one partition at one broker. If the brokers move locks, it moves to the
/// next leader's session, and is suspended until that has confirmed which locks remain. Uses the state's lock.
/// </summary>
internal sealed class SessionPartition(QueueState state, TopicId topic, TopicPartition name)
{
    /// <summary>Suspended locks then count as lost, since another worker may already have the records.</summary>
    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<long, RecordLock> _held = [];
    private readonly Unsent _finals = new();
    private readonly Unsent _renewals = new();
    private readonly List<RecordLock> _transactional = [];
    private long? _claimBy;

    public QueueState State => state;

    public TopicId Topic => topic;

    public TopicPartition Name => name;

    public (TopicId Topic, int Index) Key => (topic, name.Partition);

    /// <summary>Notified of everything that can end <see cref="IsIdle"/>. Null once it has been removed.</summary>
    public SessionPartitions? Owner { get; set; }

    /// <summary>Whether its owner lists it as active.</summary>
    public bool IsActive { get; set; }

    public bool IsIdle => IsWanted && IsInSession && !IsSuspended && _held.Count + _transactional.Count == 0
        && !_finals.HasAny && !_renewals.HasAny;

    /// <summary>Whether it is assigned to the member and led by this broker.</summary>
    public bool IsWanted
    {
        get;
        set
        {
            field = value;
            Owner?.Activate(this);
        }
    }

    public bool IsInSession
    {
        get;
        set
        {
            field = value;
            Owner?.Activate(this);
            Owner?.OnSessionChanged();
        }
    }

    /// <summary>Whether another broker leads it.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Nothing is fetched or acknowledged until a claim has succeeded.</summary>
    public bool IsSuspended => _claimBy is not null;

    public bool HasSuspendedLocks => IsSuspended && _held.Count > 0;

    /// <summary>After an error, it is left out of fetches until this time.</summary>
    public long NotBefore
    {
        get;
        set
        {
            field = value;
            Owner?.Activate(this);
        }
    }

    public IReadOnlyCollection<RecordLock> Held => _held.Values;

    /// <summary>The transaction of the oldest transactional acknowledgement that is still to be sent.</summary>
    public TransactionAcknowledgements? NextTransaction => IsSuspended ? null : _transactional.Find(IsDue)?.Transaction;

    public bool HasUnsent(bool isRenewal) => !IsSuspended && (isRenewal ? _renewals : _finals).HasAny;

    public void Add(RecordLock record)
    {
        Owner?.Activate(this);

        // The earlier delivery has expired. Its acknowledgement would apply to this one.
        if (_held.Remove(record.First, out RecordLock? earlier) && !earlier.IsSent)
            earlier.Complete(AckResult.LockLost);
        _held.Add(record.First, record);
        if (record.Record is null)
            record.Enqueue(RecordLock.Gap);
        else
            state.AddUnread(record);
    }

    public void Enqueue(RecordLock record, bool isRenewal)
    {
        Owner?.Activate(this);
        (isRenewal ? _renewals.New : record.Transaction is null ? _finals.New : _transactional).Add(record);
        if (record.IsRead && !isRenewal)
            state.Demand.NoteAcknowledged();
        state.ScheduleAcknowledgements();
    }

    /// <summary>Queues a release in place of an acknowledgement that its transaction never sent.</summary>
    public void EnqueueRelease(RecordLock record)
    {
        Owner?.Activate(this);
        _transactional.Remove(record);
        _finals.New.Add(record);
        state.ScheduleAcknowledgements();
    }

    /// <summary>One transaction's acknowledgements, in offset order.</summary>
    public List<RecordLock> TakeUnsent(TransactionAcknowledgements transaction)
    {
        if (IsSuspended)
            return [];
        List<RecordLock> records = _transactional.FindAll(each => IsDue(each) && each.Transaction == transaction);
        records.Sort((a, b) => a.First.CompareTo(b.First));
        records.ForEach(record => record.IsSent = true);
        _transactional.RemoveAll(record => record.IsSent || !IsDue(record));
        return records;
    }

    /// <summary>The acknowledgements for one request, in offset order.</summary>
    public List<RecordLock> TakeUnsent(bool isRenewal)
    {
        Unsent unsent = isRenewal ? _renewals : _finals;
        if (!unsent.Retries.TryDequeue(out List<RecordLock>? records))
            (records, unsent.New) = (unsent.New, []);
        records.RemoveAll(record => record.Result is not null || (isRenewal && record.IsAcknowledged));
        records.Sort((a, b) => a.First.CompareTo(b.First));
        records.ForEach(record => record.IsSent = !isRenewal);
        return records;
    }

    /// <param name="renewedUntil">The locks' new expiry time, if the request was a renewal.</param>
    public void Apply(
        List<RecordLock> sent, ErrorCode code, string? message, long? renewedUntil, ErrorCause? cause = null)
    {
        Owner?.Activate(this);
        if (state.MovesLocks && (renewedUntil is not null || sent[0].Transaction?.MayRetry != false)
            && code is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch or ErrorCode.NetworkException)
        {
            RetryAfterClaim(sent, isRenewal: renewedUntil is not null);
            return;
        }

        if (renewedUntil is null && code != ErrorCode.None && sent[0].Transaction is { } transaction)
        {
            RetryOrRelease(sent, transaction, code, message);
            return;
        }

        AckResult result = ResultOf(code, cause);
        if (result == AckResult.Refused)
            state.Warn($"acknowledging {name}", message ?? ErrorText.MessageFor(code));

        // One expired lock fails all of a partition's acknowledgements. Locks with the same expiry share their fate.
        if (result == AckResult.LockLost && sent.Exists(record => record.ExpiresAt != sent[0].ExpiresAt))
        {
            if (renewedUntil is null)
                sent.ForEach(record => record.IsSent = false);
            foreach (var sameExpiry in sent.GroupBy(record => record.ExpiresAt))
                (renewedUntil is null ? _finals : _renewals).Retries.Enqueue([.. sameExpiry]);
            foreach (RecordLock replaced in sent.Where(r => !r.IsSent && _held.GetValueOrDefault(r.First) != r))
                replaced.Complete(AckResult.LockLost);
            state.ScheduleAcknowledgements();
            return;
        }

        foreach (RecordLock record in sent)
        {
            if (renewedUntil is not { } until || (result == AckResult.LockLost && !record.IsSent))
            {
                End(record, result);
                continue;
            }

            record.ExpiresAt = result == AckResult.Confirmed ? until : record.ExpiresAt;
            record.CompleteRenewal(result);
        }
    }

    /// <summary>Ends expired locks, and renews those that have used a third of their time.</summary>
    public void Maintain(long now)
    {
        if (now >= _claimBy)
            LoseLocks();
        long margin = Deadlines.Ticks(state.Options, state.LockDuration * 2 / 3);
        long renewFor = Deadlines.Ticks(state.Options, state.Settings.AutoRenewFor);
        foreach (RecordLock record in _held.Values.Where(record => !record.IsAcknowledged))
        {
            bool isWaiting = record is { IsRead: true, Undecoded: not null } or { IsPaused: true };
            bool isRenewable = record is { IsRead: true, IsRenewalRefused: false }
                && (isWaiting || now - record.Since < renewFor);
            if (now >= record.ExpiresAt)
                End(record, AckResult.LockLost);
            else if (isRenewable && record.ExpiresAt - now < margin)
                record.Enqueue(AckType.Renew);
            else if (isWaiting && record.IsRenewalRefused)
                record.ReleaseUnseen();
        }
    }

    /// <summary>Ends all locks, except those whose acknowledgement is in flight and will get its own result.</summary>
    public void LoseLocks()
    {
        foreach (RecordLock record in _held.Values.Where(record => !record.IsSent))
            End(record, AckResult.LockLost);
        _finals.Clear();
        _renewals.Clear();
        _transactional.Clear();
    }

    /// <summary>The leader or the connection has changed. Locks that cannot move end now.</summary>
    public void Suspend()
    {
        if (!state.MovesLocks)
        {
            LoseLocks();
            return;
        }

        Owner?.Activate(this);

        // The application must not begin a record whose lock may be gone.
        _claimBy ??= Deadlines.After(state.Options, ClaimTimeout);
        foreach (RecordLock record in _held.Values.Where(record => record is { IsRead: false, IsAcknowledged: false }))
            record.Enqueue(AckType.Release);
    }

    /// <summary>Applies the result of a claim, and ends the locks that the leader does not have.</summary>
    public void Resume(IEnumerable<ShareFetchResponse.KeptRange> ranges)
    {
        _claimBy = null;
        using IEnumerator<ShareFetchResponse.KeptRange> kept = ranges.OrderBy(each => each.FirstOffset).GetEnumerator();
        bool hasMore = kept.MoveNext();
        foreach (RecordLock record in _held.Values.Where(record => !record.IsSent).OrderBy(record => record.First))
        {
            while (hasMore && kept.Current.LastOffset < record.First)
                hasMore = kept.MoveNext();
            if (!hasMore || record.First < kept.Current.FirstOffset)
                End(record, AckResult.LockLost);
        }

        if (!HasUnsent(false) && !HasUnsent(true) && NextTransaction is null)
            return;
        state.ScheduleAcknowledgements();
        state.SendAcknowledgements();
    }

    private static bool IsDue(RecordLock record) => record is { Transaction: not null, Result: null };

    private static AckResult ResultOf(ErrorCode code, ErrorCause? cause) => code switch
    {
        ErrorCode.None => AckResult.Confirmed,
        _ when cause?.Reason == RefusalReason.RenewalDisabled => AckResult.Refused,

        // A new leader finds offsets that it has not delivered yet invalid.
        ErrorCode.InvalidRecordState or ErrorCode.InvalidRequest => AckResult.LockLost,
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.UnsupportedVersion =>
            AckResult.Refused,
        _ => AckResult.Unknown,
    };

    // The claim precedes the partition's next fetch, so a repeated request cannot apply to a second delivery.
    private void RetryAfterClaim(List<RecordLock> sent, bool isRenewal)
    {
        Suspend();
        if (isRenewal)
        {
            _renewals.Retries.Enqueue([.. sent]);
            return;
        }

        sent.ForEach(record => (record.IsSent, record.IsInDoubt) = (false, true));
        if (sent[0].Transaction is null)
            _finals.Retries.Enqueue([.. sent]);
        else
            _transactional.AddRange(sent);
        foreach (RecordLock replaced in sent.Where(record => _held.GetValueOrDefault(record.First) != record))
            replaced.Complete(AckResult.LockLost);
    }

    // A request that may have been applied is not repeated: the broker could not tell it from a second delivery's.
    private void RetryOrRelease(
        List<RecordLock> sent, TransactionAcknowledgements transaction, ErrorCode code, string? message)
    {
        long now = state.Options.Clock.GetTimestamp();
        if (code == ErrorCode.ConcurrentTransactions && transaction.MayRetry && sent.All(each => now < each.ExpiresAt))
        {
            sent.ForEach(record => record.IsSent = false);
            _transactional.AddRange(sent);
        }
        else
        {
            // In a request of their own, since the broker may refuse them too.
            sent.ForEach(record => record.LeaveTransaction(code, message));
            _finals.Retries.Enqueue([.. sent]);
        }

        foreach (RecordLock replaced in sent.Where(record => _held.GetValueOrDefault(record.First) != record))
            replaced.Complete(AckResult.LockLost);
        state.ScheduleAcknowledgements();
    }

    private void End(RecordLock record, AckResult result)
    {
        record.Complete(result);

        // A fetch just before this acknowledgement may have acquired the offset again. If the record is finished, that
        // lock is gone too. After a release it may be good: a long poll can acquire what a later request releases.
        bool isFinished = result == AckResult.Confirmed && record.Type != AckType.Release;
        if (_held.TryGetValue(record.First, out RecordLock? current)
            && (current == record || (isFinished && !current.IsSent)))
        {
            _held.Remove(record.First);
            current.Complete(AckResult.LockLost);
        }
    }

    private sealed class Unsent
    {
        public List<RecordLock> New { get; set; } = [];

        public Queue<List<RecordLock>> Retries { get; } = [];

        public bool HasAny => New.Count + Retries.Count > 0;

        public void Clear()
        {
            New.Clear();
            Retries.Clear();
        }
    }
}
