using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// One replica of one Raft group, as a deterministic state machine. Ticks, messages and I/O completions go in, and a
/// <see cref="Ready"/> with the work to do comes out. The core has no clock, thread, file, socket or random source of
/// its own, and stores no entries. It is not thread-safe: one caller, the <i>owner</i>, drives it and performs its I/O.
/// The logic of each role is in that role's class.
/// </summary>
/// <remarks>
/// <para>
/// Section numbers (§) in this project refer to Ongaro's dissertation, "Consensus: Bridging Theory and Practice". Its
/// §3.4, §3.5 and §3.6 are §5.2, §5.3 and §5.4 of the Raft paper.
/// </para>
/// <para>
/// Three things are not part of standard Raft. A replica that may have lost persistent state <i>abstains</i> until it
/// is <i>readmitted</i> (<see cref="Abstains"/>). A <i>relaxed</i> group acknowledges records before it flushes them
/// (<see cref="IsRelaxed"/>). An idle group <i>sleeps</i>, or hibernates (<see cref="IsAsleep"/>).
/// </para>
/// </remarks>
internal sealed partial class RaftCore
{
    private readonly Random _random;
    private readonly Outbox _outbox;
    private readonly Elector _elector;
    private readonly List<ReadState> _reads = [];
    private RoleState _role;

    // Output for the next Ready. _reportedCommit is the last commit index that the owner has seen, so it never exceeds
    // CommitIndex. The other fields are pending values of the Ready properties, which TakeReady clears.
    private LogIndex _reportedCommit;
    private LogIndex? _noOp;
    private LogIndex? _snapshotIndex;
    private bool _leaderReady;
    private bool _roleChanged = true;

    /// <summary>Creates a follower from the state that the owner recovered from disk.</summary>
    /// <param name="voters">The initial voters, used until the log or the checkpoint holds a configuration.</param>
    /// <exception cref="ArgumentException">An option is invalid; see <see cref="RaftOptions.Validate"/>.</exception>
    public RaftCore(BrokerId self, VoterSet voters, RaftStart start, ILogView log, RaftOptions options, Random random)
    {
        if (options.Validate() is { } error)
            throw new ArgumentException(error, nameof(options));

        Self = self;
        Configurations = new ConfigurationHistory(voters, start);
        Log = log;
        Options = options;
        _random = random;
        _outbox = new Outbox(start.Hard);
        _elector = new Elector(this, _outbox);
        IsRelaxed = start.IsRelaxed;
        BeginAbstaining(start);
        CommitTo(start.Commit);
        _reportedCommit = start.Commit;

        // Recovery flushes the entries that it keeps before the core starts, so the whole log is on disk.
        PersistedIndex = log.LastIndex;
        _role = new Follower(this, BrokerId.None);
    }

    public BrokerId Self { get; }

    /// <summary>The current configuration: the latest in the log, committed or not (§4.1).</summary>
    public Configuration Configuration => Configurations.Current;

    /// <summary>The index of the entry that holds <see cref="Configuration"/>, or 0 if there is none.</summary>
    public LogIndex ConfigurationIndex => Configurations.Index;

    /// <summary>The latest configuration known to be committed. A checkpoint must store it (§5.1).</summary>
    public ConfigurationEntry CommittedConfiguration => Configurations.Committed;

    public RaftRole Role => _role.Role;

    /// <summary>The paper's <c>currentTerm</c>. It never decreases, and may not be durable yet.</summary>
    public Term CurrentTerm => _outbox.Hard.Term;

    /// <summary>The leader of the current term, or <see cref="BrokerId.None"/> if it is unknown.</summary>
    public BrokerId Leader => _role.KnownLeader;

    /// <summary>
    /// The paper's <c>commitIndex</c>. It never decreases. A follower advances it only over entries that are known to
    /// match the leader's log.
    /// </summary>
    public LogIndex CommitIndex { get; private set; }

    /// <summary>
    /// The last index of the local log that is flushed. It never exceeds the log's last index, and decreases only when
    /// the log is truncated.
    /// </summary>
    public LogIndex PersistedIndex { get; private set; }

    /// <summary>
    /// Whether this replica is the leader and has committed an entry of its own term. Only then does its commit index
    /// cover every committed entry (§3.6.2, §6.4).
    /// </summary>
    public bool IsLeaderReady => _role is Leader { IsReady: true };

    /// <summary>Null unless this replica is a follower that has persisted an entry of the current term.</summary>
    public CatchUpProgress? CatchUp => (_role as Follower)?.CatchUp;

    /// <summary>
    /// The target of the leadership transfer in progress, or <see cref="BrokerId.None"/>. The leader accepts no
    /// proposals during a transfer (§3.10).
    /// </summary>
    public BrokerId TransferTarget => _role is Leader leader ? leader.TransferTarget : BrokerId.None;

    /// <summary>The logical clock, in ticks since the core was created. It stops while the replica sleeps.</summary>
    public long Now { get; private set; }

    /// <summary>Whether <see cref="TakeReady"/> has work for the owner.</summary>
    public bool HasReady => _outbox.HasOutput || _reads.Count > 0 || _roleChanged || _readmitted || _leaderReady
        || _noOp is not null || _snapshotIndex is not null || CommitIndex != _reportedCommit || _role.HasOutput;

    internal ILogView Log { get; }

    internal RaftOptions Options { get; }

    internal ConfigurationHistory Configurations { get; }

    internal bool HearsLeader => _role.HearsLeader;

    internal BrokerId VotedFor => _outbox.Hard.VotedFor;

    internal bool HardStateIsDurable => _outbox.IsDurable;

    /// <summary>Whether the local disk rejects appends. The replica does not campaign meanwhile.</summary>
    internal bool AppendsRefused { get; private set; }

    /// <summary>
    /// While true, the replica does not campaign, but still votes and counts towards a quorum. The owner sets this when
    /// another replica should lead.
    /// </summary>
    public bool StaysBack { get; set; }

    /// <summary>Called before each campaign. While it returns true, the replica votes but does not campaign.</summary>
    public Func<bool>? DeclinesLeadership { get; set; }

    /// <summary>False for a learner or a removed server, and for a voter that must not or cannot lead.</summary>
    internal bool MayCampaign => Configurations.MayLead(Self) && (!Abstains || IsLastResort)
        && !AppendsRefused && !StaysBack && DeclinesLeadership?.Invoke() != true;

    /// <summary>Advances the logical clock by one tick, which drives all timeouts. Does nothing while asleep.</summary>
    public void Tick()
    {
        if (IsAsleep)
            return;

        Now++;
        TimeVoteFlush();
        _role.Tick();
        LeaveLowTerm();
    }

    /// <summary>Processes a message from a peer.</summary>
    /// <returns>
    /// The change that an AppendEntries request makes to the log. The owner must apply it before the next input.
    /// </returns>
    public LogChange Receive(in RaftMessage message)
    {
        this.CheckReceived(message);
        IsAsleep = false;
        _role.Receiving(message);

        // A pre-vote carries a proposed term that its sender has not entered, so the term rules below do not apply
        // (§9.6).
        if (message.Kind == MessageKind.PreVote)
        {
            _role.PreVoteRequested(message);
            if (_elector.HandlePreVote(message))
                _role.PreVoteGranted(message);
            else if (!_elector.IsUpToDate(message))
                _role.PreVoteOutranked();
            return LogChange.None;
        }

        bool carriesProposedTerm = message.Kind == MessageKind.PreVoteReply
            && (!message.Rejected || (message.Abstains && message.Term == CurrentTerm.Next()));
        if (message.Term < CurrentTerm)
        {
            if (StaleTermReply.To(message, CurrentTerm) is { } reply)
                Send(reply);
            return LogChange.None;
        }

        if (message.Term > CurrentTerm && !carriesProposedTerm)
        {
            if (message.Kind == MessageKind.Vote && _elector.IsDisruptive(message))
                return LogChange.None;

            BecomeFollower(message.Term, message.IsFromLeader ? message.From : BrokerId.None);
        }

        if (message.Kind == MessageKind.Vote)
        {
            if (_elector.HandleVote(message))
                _role.VoteGranted();
            return LogChange.None;
        }

        return _role.Receive(message);
    }

    /// <summary>
    /// Returns the index for the next entry. After appending the entry, the owner calls <see cref="Appended"/>.
    /// </summary>
    /// <returns>
    /// Null if this replica is not the leader, has not yet appended the first entry of its term, or is transferring
    /// leadership (<see cref="TransferTarget"/>).
    /// </returns>
    public LogIndex? BeginProposal() => _role is Leader { AcceptsProposals: true } ? Log.LastIndex + 1 : null;

    /// <summary>
    /// Reports that the owner appended entries of the current term to the leader's log, up to <paramref name="last"/>.
    /// They need not be flushed yet: the leader replicates in parallel with its own write (§10.2.1).
    /// </summary>
    public void Appended(LogIndex last)
    {
        if (_role is not Leader leader || last != Log.LastIndex || Log.LastTerm != CurrentTerm)
            throw new RaftInvariantException(
                $"Invalid append up to index {last}: the role is {Role}, the term is {CurrentTerm}, and the last log "
                + $"index is {Log.LastIndex}.");

        Wake();
        leader.Appended();
    }

    /// <summary>
    /// Starts a membership change. A change of learners takes one entry. A change of voters uses joint consensus
    /// (§4.3): first C_old,new and, once that is committed, C_new. A new voter must already be a learner that has
    /// caught up (§4.2.1). The leader that appended C_old,new can revert the change: pass a target with the old voters.
    /// </summary>
    /// <exception cref="ArgumentException"><paramref name="target"/> is a joint configuration.</exception>
    public ChangeAnswer ChangeConfiguration(Configuration target)
    {
        if (target.IsJoint)
            throw new ArgumentException("The target configuration must not be joint.", nameof(target));

        if (_role is not Leader leader)
            return ChangeAnswer.NotLeader;

        Wake();
        return leader.ChangeConfiguration(target);
    }

    /// <summary>
    /// Reports that an entry just appended from a received message holds a configuration. The owner must call this
    /// before the next input, because a configuration takes effect when it is appended (§4.1).
    /// </summary>
    public void ConfigurationAppended(in ConfigurationEntry entry)
    {
        if (_role is Leader || entry.Index > Log.LastIndex)
            throw new RaftInvariantException(
                $"Invalid configuration entry {entry}: the role is {Role}, and the last log index is {Log.LastIndex}.");

        // A checkpoint can be ahead of the log, so this or a later configuration may be known as committed already.
        if (entry.Index <= Configurations.Committed.Index)
            return;

        // The message that carried the entry may also have committed it.
        Configurations.Append(entry);
        Configurations.CommittedUpTo(CommitIndex);
    }

    /// <summary>
    /// Reports that the local log is flushed up to an entry. The term lets the core ignore a report about an entry that
    /// has been truncated since. The owner must not report a write that began before the last truncation at all,
    /// because the same entry may have been appended again and not yet flushed.
    /// </summary>
    public void Persisted(LogIndex index, Term term)
    {
        if (index <= PersistedIndex || index > Log.LastIndex || Log.TermOf(index) != term)
            return;

        PersistedIndex = index;
        _role.Persisted();
    }

    /// <summary>
    /// Reports that another replica knows this entry to be committed. If the local log has the entry, all earlier
    /// entries match too (Log Matching, §3.5), and are committed. Ignored while a leader is known, because the leader
    /// sends the commit index itself.
    /// </summary>
    public void LearnCommitted(LogIndex index, Term term)
    {
        if (Leader == BrokerId.None && index <= PersistedIndex && Log.TermOf(index) == term)
            CommitTo(index);
    }

    /// <summary>Reports that this term and vote are durable. If they are current, held messages are released.</summary>
    public void HardStatePersisted(HardState hard)
    {
        this.Require(hard.Term <= CurrentTerm, "Only a term that the replica has entered becomes durable");
        if (_outbox.Persisted(hard))
            _role.HardStatePersisted();
    }

    /// <summary>
    /// Reports that the local disk rejects appends because it is full. A leader steps down, even if its followers
    /// stored the entries. The replica does not campaign until <see cref="AppendRecovered"/>.
    /// </summary>
    public void AppendFailed()
    {
        AppendsRefused = true;
        Wake();
        _role.AppendFailed();
    }

    /// <summary>Gives up the leadership or candidacy without waiting for a follower to catch up.</summary>
    public void StepDown()
    {
        Wake();
        _role.AppendFailed();
    }

    /// <summary>Reports that the local disk accepts appends again.</summary>
    public void AppendRecovered() => AppendsRefused = false;

    /// <summary>Starts a leadership transfer (§3.10). The leader aborts it after one election timeout.</summary>
    /// <returns>
    /// False if this replica is not the leader, a transfer is in progress, or <paramref name="to"/> is not another
    /// voter.
    /// </returns>
    public bool TransferLeadership(BrokerId to)
    {
        Wake();
        return _role is Leader leader && leader.BeginTransfer(to);
    }

    /// <summary>
    /// Requests a read index for a linearizable read (§6.4). The result appears in <see cref="Ready.Reads"/> with the
    /// same <paramref name="context"/>.
    /// </summary>
    public void ReadIndex(ulong context)
    {
        if (_role is not Leader leader)
        {
            CompleteRead(new ReadState(context, null));
            return;
        }

        Wake();
        leader.ReadIndex(context);
    }

    /// <summary>
    /// Starts a pre-vote without waiting for the election timeout, if this replica is a follower that may campaign.
    /// This gives a new group its first leader quickly.
    /// </summary>
    public void Campaign()
    {
        Wake();
        if (_role is Follower)
            BecomePreCandidate(CampaignReason.Asked);
    }

    /// <summary>
    /// Returns the highest index that at least <paramref name="replicas"/> voters have flushed, the leader included. A
    /// joint configuration needs that many in both halves. Returns 0 unless this replica is the leader.
    /// </summary>
    public LogIndex ReplicatedTo(int replicas) => (_role as Leader)?.ReplicatedTo(replicas) ?? LogIndex.Zero;

    /// <summary>Returns a follower's progress, or null unless this replica leads and replicates to it.</summary>
    public ReplicaProgress? Progress(BrokerId peer) => (_role as Leader)?.Progress(peer);

    /// <summary>Moves all pending output to <paramref name="into"/>, replacing its contents.</summary>
    public void TakeReady(Ready into)
    {
        into.Clear();
        _role.BeforeReady();
        this.CheckState();
        _outbox.MoveTo(into);
        into.Configuration = (_role as Leader)?.OfferConfiguration();
        into.NoOp = _noOp ?? (into.Configuration is null ? (_role as Leader)?.OfferBarrier() : null);
        into.Commit = CommitIndex != _reportedCommit ? CommitIndex : null;
        into.LeaderReady = _leaderReady;
        into.RoleChanged = _roleChanged;
        into.Readmitted = _readmitted;
        into.BeginAnew = _snapshotIndex;
        into.Reads.AddRange(_reads);
        _reads.Clear();
        _reportedCommit = CommitIndex;
        _noOp = null;
        _snapshotIndex = null;
        _leaderReady = _roleChanged = _readmitted = false;
    }

    // The remaining members are called by the roles.

    internal void Send(in RaftMessage message)
    {
        this.CheckSent(message);
        _outbox.Send(message with { From = Self });
    }

    internal void CompleteRead(ReadState state)
    {
        if (state.Index is { } index)
            this.CheckRead(index);
        _reads.Add(state);
    }

    internal void LeaderIsReady() => _leaderReady = true;

    internal int DrawElectionTimeout() =>
        Options.ElectionTicks + _random.Next(Options.ElectionJitterTicks ?? Options.ElectionTicks);

    internal int DrawPeerGoneDelay() => _random.Next(Options.PeerGoneTicks + 1);

    internal void LeaderChanged() => _roleChanged = true;

    internal void CommitTo(LogIndex index)
    {
        CommitIndex = LogIndex.Max(CommitIndex, index);
        Configurations.CommittedUpTo(CommitIndex);
    }

    /// <summary>Called before the log is truncated. A committed entry is never removed (§3.6).</summary>
    internal void Truncating(LogIndex from)
    {
        if (from <= CommitIndex)
            throw new RaftInvariantException($"Cannot truncate from {from}: the commit index is {CommitIndex}.");

        PersistedIndex = LogIndex.Min(PersistedIndex, from - 1);
        Configurations.TruncateFrom(from);
    }

    internal void RequestSnapshot(LogIndex snapshotIndex) => _snapshotIndex = snapshotIndex;

    internal void BecomeFollower(Term term, BrokerId leader)
    {
        this.CheckBecomingFollower(term, leader);
        if (term > CurrentTerm)
        {
            _leaderlessTerms++;
            _outbox.Change(new HardState(term, BrokerId.None));
        }

        Enter(new Follower(this, leader));
    }

    /// <param name="byAll">
    /// True if the election needed every voter, because the non-abstaining votes were not a majority.
    /// </param>
    internal void BecomeLeader(bool byAll)
    {
        this.CheckBecomingLeader();

        // The winner's log has every committed entry that survives on any voter, so it has nothing to catch up on.
        if (Abstains)
            Readmit();
        EndElectionBackoff();
        Enter(new Leader(this, byAll));
        _noOp = Log.LastIndex + 1;
    }

    private void Enter(RoleState role)
    {
        _role.Leave();
        _role = role;
        _noOp = null;
        _leaderReady = false;
        _roleChanged = true;
    }
}
