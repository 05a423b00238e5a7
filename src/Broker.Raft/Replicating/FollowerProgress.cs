using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The leader's replication state for one follower. Invariants: Match &lt; Next, and the follower has flushed the
/// leader's entries up to Match.
/// </summary>
/// <remarks>
/// Probe becomes Replicate when the follower accepts an append. Replicate becomes Probe when an append is rejected or
/// lost, or a new session starts. Either becomes Stranded when the next entry has been deleted from the leader's log,
/// and Stranded becomes Probe with the next append.
/// </remarks>
internal sealed class FollowerProgress
{
    /// <summary>
    /// A tick in the distant past, for an event that has not happened. Subtracting it cannot overflow.
    /// </summary>
    public const long Never = long.MinValue / 2;

    private readonly InflightWindow _inflight;
    // The index that Match must reach next, and the tick at which the leader's log ended there. See UpdateCaughtUpAt.
    private LogIndex _endSeen;
    private long _endSeenAt;

    /// <summary>The last matching index, flushed or not, in the follower's latest heartbeat response.</summary>
    private LogIndex _received;

    /// <summary>
    /// The highest flushed index that the follower has reported. Unlike Match, it advances during an abstention.
    /// </summary>
    private LogIndex _flushed;

    /// <summary>The last tick at which <see cref="_received"/> advanced or no append was outstanding.</summary>
    private long _receivedMovedAt;

    public FollowerProgress(BrokerId peer, LogIndex next, long now, long caughtUpAt, RaftOptions options)
    {
        Peer = peer;
        Next = next;
        HeardAt = now;
        AdvancedAt = now;
        CaughtUpAt = caughtUpAt;
        _endSeen = next;
        _endSeenAt = now;
        _receivedMovedAt = now;
        _inflight = new InflightWindow(options.MaxInflightMessages, options.MaxInflightBytes);
    }

    public BrokerId Peer { get; }

    public ProgressState State { get; private set; }

    /// <summary>
    /// The paper's <c>matchIndex</c>, counting flushed entries only. Unlike in the paper it can decrease: a new session
    /// resets it to 0, and it is 0 while the follower abstains.
    /// </summary>
    public LogIndex Match { get; private set; }

    /// <summary>Whether the follower's latest response reported that it abstains.</summary>
    public bool Abstains { get; private set; }

    /// <summary>The abstention id in the follower's latest response.</summary>
    public long Abstention { get; private set; }

    /// <summary>
    /// Whether the follower abstains only because it may have lost its log tail. It then still votes in a unanimous
    /// election.
    /// </summary>
    public bool LacksTailOnly { get; private set; }

    /// <summary>
    /// While the follower abstains, its barrier: the first index appended after the leader learned of the abstention.
    /// </summary>
    public LogIndex BarrierIndex { get; private set; }

    /// <summary>
    /// The paper's <c>nextIndex</c>. In Replicate it advances when entries are sent, before they are acknowledged.
    /// </summary>
    public LogIndex Next { get; private set; }

    /// <summary>The tick of the follower's last response, or at which tracking began. Used by check-quorum.</summary>
    public long HeardAt { get; private set; }

    /// <summary>
    /// The last tick at which the follower flushed new entries, even while abstaining, or had the whole log.
    /// </summary>
    public long AdvancedAt { get; private set; }

    /// <summary>The latest tick at which the leader's log is known to have ended at or before Match.</summary>
    public long CaughtUpAt { get; private set; }

    /// <summary>The latest heartbeat round that the follower acknowledged while not abstaining (§6.4).</summary>
    public ulong ReadRound { get; set; }

    public SleepState Sleep { get; private set; }

    /// <summary>The round of the latest sleep offer.</summary>
    public ulong OfferRound { get; private set; }

    /// <summary>
    /// Whether <see cref="HeardAt"/> comes from its broker's heartbeats. That holds until the follower next responds,
    /// in any <see cref="SleepState"/>.
    /// </summary>
    public bool IsPresumedHeard { get; private set; }

    /// <summary>
    /// Whether the follower has shown a sign of trouble since it last acknowledged an append. That outlasts sleeping
    /// and waking.
    /// </summary>
    public bool MustAccept { get; private set; }

    public bool CanSend => State switch
    {
        ProgressState.Replicate => !_inflight.IsFull,
        _ => _inflight.Count == 0,
    };

    public long AvailableBytes => _inflight.AvailableBytes;

    public ReplicaProgress Snapshot => new(Peer, State, Match, Next, HeardAt, CaughtUpAt, Abstains)
    {
        AdvancedAt = AdvancedAt,
    };

    /// <summary>
    /// Whether the follower has flushed everything that the leader had at most <paramref name="withinTicks"/> ago, so
    /// that it would not delay commits as a voter (§4.2.1).
    /// </summary>
    public bool IsCaughtUp(long now, int withinTicks) =>
        State == ProgressState.Replicate && !Abstains && now - CaughtUpAt <= withinTicks;

    /// <summary>
    /// Records a response. A new abstention resets Match, because the follower may have lost the entries that it
    /// acknowledged. They no longer count towards a commit, and the leader retains them for it.
    /// </summary>
    public void Heard(in RaftMessage reply, LogIndex end, long now)
    {
        (HeardAt, IsPresumedHeard) = (now, false);
        if (reply is { Kind: MessageKind.AppendReply, Rejected: false, Abstains: false })
            MustAccept = false;
        bool isNewAbstention = reply.Abstains && (!Abstains || reply.Abstention != Abstention);
        if (isNewAbstention)
        {
            _flushed = LogIndex.Zero;
            Match = LogIndex.Zero;
            BarrierIndex = end + 1;
        }

        Abstains = reply.Abstains;
        Abstention = reply.Abstention;
        LacksTailOnly = reply.LacksTailOnly;
    }

    public void OfferSleep(ulong round) => (Sleep, OfferRound) = (SleepState.Offered, round);

    public void FallAsleep(long now)
    {
        Sleep = SleepState.Asleep;
        PresumeHeard(now);
    }

    /// <summary>Resumes the heartbeats and withdraws an offer. An offline follower stays offline.</summary>
    public void Wake() => Sleep = Sleep == SleepState.Offline ? Sleep : SleepState.Awake;

    /// <summary>Wakes the follower until it has confirmed that it may sleep.</summary>
    public void Doubt()
    {
        Wake();
        MustAccept = true;
    }

    public void SetOffline(bool isOffline)
    {
        if (isOffline)
            (Sleep, MustAccept) = (SleepState.Offline, true);
        else if (Sleep == SleepState.Offline)
            Sleep = SleepState.Awake;
    }

    public void PresumeHeard(long now)
    {
        IsPresumedHeard = true;
        HeardAt = AdvancedAt = CaughtUpAt = _endSeenAt = _receivedMovedAt = now;
    }

    /// <summary>Corrects a presumption: the follower's broker was last heard at this tick.</summary>
    public void Backdate(long heardAt)
    {
        HeardAt = Math.Min(HeardAt, heardAt);
        AdvancedAt = Math.Min(AdvancedAt, heardAt);
        CaughtUpAt = Math.Min(CaughtUpAt, heardAt);
    }

    public void BackdateIfOffline(long heardAt)
    {
        if (Sleep == SleepState.Offline)
            HeardAt = Math.Min(HeardAt, heardAt);
    }

    /// <summary>Records a sent append. In Probe, only one is in flight, and it may be empty.</summary>
    public void Sent(LogIndex last, long bytes)
    {
        _inflight.Add(last, bytes);
        if (State == ProgressState.Replicate)
            Next = last + 1;
        else
            State = ProgressState.Probe;
    }

    /// <summary>
    /// Records a successful append: the logs match up to <see cref="RaftMessage.LastIndex"/>. Only flushed entries
    /// leave the in-flight window, so a slow disk throttles its own follower and no other.
    /// </summary>
    public void Acknowledged(in RaftMessage reply, LogIndex end, long now)
    {
        if (!Abstains)
            Match = LogIndex.Max(Match, reply.Match);
        LogIndex next = LogIndex.Max(reply.LastIndex, Match) + 1;
        if (State == ProgressState.Replicate)
            Next = LogIndex.Max(Next, next);
        else
            BecomeReplicate(next);
        _inflight.FreeUpTo(reply.Match);
        if (reply.Match > _flushed || reply.Match >= end)
            AdvancedAt = now;
        _flushed = LogIndex.Max(_flushed, reply.Match);
        UpdateCaughtUpAt(end, now);
    }

    /// <summary>
    /// Records a failed consistency check at <paramref name="rejected"/>; the logs may match at
    /// <paramref name="hint"/>. Returns false if the rejection is stale.
    /// </summary>
    public bool Rejected(LogIndex rejected, LogIndex hint)
    {
        bool old = State == ProgressState.Replicate ? rejected <= Match : rejected != Next - 1;
        if (old)
            return false;

        BecomeProbe(LogIndex.Max(LogIndex.Min(rejected - 1, hint), Match) + 1);
        return true;
    }

    /// <summary>
    /// Records a heartbeat response, which repeats the last acknowledgement in case that was lost. If the follower has
    /// not received all that was sent, and received nothing for <paramref name="resendTicks"/>, an append was lost and
    /// the leader probes again. A slow flush does not trigger this, because it compares received entries. Half of
    /// that time must pass after the appends were last in transit, because the response may be older than that.
    /// </summary>
    public void HeardHeartbeat(
        in RaftMessage reply, LogIndex end, long now, int resendTicks, Func<BrokerId, bool>? isInTransit)
    {
        if (reply.LastIndex > LogIndex.Zero)
            Acknowledged(reply, end, now);

        bool missing = State == ProgressState.Replicate && reply.LastIndex + 1 < Next;
        if (!missing || reply.LastIndex > _received)
            _receivedMovedAt = now;
        else if (now - _receivedMovedAt >= resendTicks / 2 && isInTransit?.Invoke(Peer) == true)
            _receivedMovedAt = now - (resendTicks / 2);
        else if (now - _receivedMovedAt >= resendTicks)
            BecomeProbe(After(LogIndex.Max(reply.LastIndex, Match)));
        _received = reply.LastIndex;
    }

    /// <summary>
    /// Called when a session ends or starts. Appends in flight will get no response, and the follower may have fewer
    /// entries than it acknowledged.
    /// </summary>
    public void Reset()
    {
        Doubt();
        LogIndex next = After(Match);
        Match = LogIndex.Zero;
        _received = LogIndex.Zero;
        BecomeProbe(next);
    }

    /// <summary>Allows another probe, in case the last one or its response was lost.</summary>
    public void ProbeAgain(Func<BrokerId, bool>? isInTransit)
    {
        if (State != ProgressState.Replicate && isInTransit?.Invoke(Peer) != true)
            _inflight.Clear();
    }

    /// <summary>
    /// Records that the follower needs a snapshot. The next probe, after <see cref="ProbeAgain"/>, checks whether its
    /// log has reached <paramref name="snapshotIndex"/>.
    /// </summary>
    public void Strand(LogIndex snapshotIndex)
    {
        State = ProgressState.Stranded;
        Next = snapshotIndex + 1;
        _inflight.Clear();
        _inflight.Add(snapshotIndex, 0);
    }

    /// <summary>
    /// Under load a follower never matches the current end of the log. So when it reaches an earlier end, it counts as
    /// caught up at the time of that end. Kafka uses the same rule for in-sync replicas.
    /// </summary>
    private void UpdateCaughtUpAt(LogIndex end, long now)
    {
        if (Match >= end)
            CaughtUpAt = now;
        else if (Match >= _endSeen)
            CaughtUpAt = Math.Max(CaughtUpAt, _endSeenAt);
        else
            return;

        _endSeen = end;
        _endSeenAt = now;
    }

    /// <summary>
    /// Returns the next index to probe. If no match is known, the previous guess is better than the start of the log,
    /// and one rejection corrects it.
    /// </summary>
    private LogIndex After(LogIndex known) => known > LogIndex.Zero ? known + 1 : Next;

    private void BecomeReplicate(LogIndex next)
    {
        State = ProgressState.Replicate;
        Next = next;
        _inflight.Clear();
    }

    private void BecomeProbe(LogIndex next)
    {
        State = ProgressState.Probe;
        Next = next;
        _inflight.Clear();
    }
}
