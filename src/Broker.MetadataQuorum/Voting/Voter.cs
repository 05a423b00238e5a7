using Broker.Metadata;
using Broker.Model;
using Broker.Storage;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum;

/// <summary>
/// This broker's Raft node in the metadata quorum: DotNext's node with our log, transport and state machine. While the
/// voter set does not list this broker, it accepts entries, but has no vote and does not publish the leader.
/// </summary>
internal sealed class Voter : IAsyncDisposable
{
    private readonly QuorumOptions _options;
    private readonly QuorumEnvironment _environment;
    private readonly ImageFeed _feed;
    private readonly VoterListener _listener = new();
    private readonly VoterStore _voters;
    private readonly ImageStateMachine _machine;
    private readonly QuorumLog _log;
    private readonly RaftNode _cluster;
    private readonly ImageRenewal _renewal;
    private readonly LeaderRounds _rounds;
    private readonly SemaphoreSlim _proposing = new(1, 1);
    private readonly Lock _publishing = new();
    private readonly CancellationTokenSource _stopping = new();
    private CancellationTokenSource _nextCampaign = new();
    private long _restartedIn = -1;
    private Task _leading = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;
    private Task _replicating = Task.CompletedTask;
    private Task _renewing = Task.CompletedTask;

    public Voter(
        QuorumOptions options,
        QuorumEnvironment environment,
        ImageFeed feed,
        Action<VoterList, VoterList> votersSaved)
    {
        _options = options;
        _environment = environment;
        _feed = feed;
        Gate = new VoterGate(feed);
        _voters = new VoterStore(environment.Files, VotersPath(options))
        {
            Saved = (before, now) =>
            {
                Links!.Update();
                votersSaved(before, now);
            },
        };
        Idle = new IdleQuorum(this, options, environment, () => _rounds!.Request());
        Links = new VoterLinks(options, environment, Gate, _voters, () => Idle.Ended);
        _voters.Load();
        new LogVerifier(environment.Files, options.Directory).Run();
        _machine = new ImageStateMachine(
            feed, new SnapshotStore(environment.Files, options.Directory), _voters, options.EntriesPerSnapshot);
        var files = new LogFiles(environment.Files, options.Directory, environment.Time, options.DiskActivity)
        {
            Failed = environment.Fail,
        };
        files.WriteAgain();
        _renewal = new ImageRenewal(_machine, options, environment);
        _log = OpenLog(files);
        var connector = new VoterConnector(Links, Gate, environment.Ticks, () => _cluster!.Leads);
        _cluster = new RaftNode(
            EngineOptions.Cluster(options, environment, _voters, _listener, connector, _stopping.Token))
        {
            AuditTrail = _log,
        };
        _cluster.LeaderChanged += OnLeaderChanged;
        _cluster.ReplicationCompleted += OnHeartbeat;
        _rounds = new LeaderRounds(_cluster, HeartbeatInterval, options.ShortestElectionTimeout / 2, environment);
        Timer = new ElectionTimer(
            _cluster,
            () => ElectionTimeouts.Of(
                options.Self, Roll.Voters, Links.ShortestElectionTimeout, Links.LongestElectionTimeout),
            options.SuspendedTimeouts * options.ShortestElectionTimeout,
            environment.Random.Next());
        Timer.StretchHeartbeats(EngineOptions.IdleFactor);
        _log.Campaigning = OnCampaigning;
        _log.Voting = Timer.Vote;
        Links.RequestingVote = Timer.RestoreTimeout;
    }

    public VoterGate Gate { get; }

    public VoterLinks Links { get; }

    public ElectionTimer Timer { get; }

    public IdleQuorum Idle { get; }

    public bool Leads => _cluster.Leads;

    /// <summary>Null unless this voter is healthy, knows the leader, and has nothing to replicate or commit.</summary>
    public VoterPosition? Position =>
        HasVote && Gate.HearsLeader && !IsDiskFull && !Timer.IsPaused && Links.AreAllReached
        && ((IAuditTrail)_log).LastCommittedEntryIndex is var committed && committed == LogEnd
        && (Leads ? HasRecentRound : LeaderElsewhere() != BrokerId.None)
            ? new VoterPosition(Term, committed, Roll.Version)
            : null;

    public long Term => _log.Term;

    /// <inheritdoc cref="QuorumLog.IsFull"/>
    public bool IsDiskFull => _log.IsFull;

    /// <summary>The voter set that this voter has stored.</summary>
    public VoterList Roll => _voters.Roll;

    public bool HasVote => Roll.Voters.Contains(_options.Self);

    /// <summary>The last entry that is on this disk.</summary>
    public long LogEnd => ((IAuditTrail)_log).LastEntryIndex;

    /// <summary>
    /// Whether DotNext uses the stored voter set. It switches shortly after a configuration is applied.
    /// </summary>
    public bool RollIsInForce =>
        Roll.Voters.SetEquals(_cluster.Members.Select(member => VoterAddress.Read(member.EndPoint)));

    // A leader whose engine is stuck must not keep its followers from replacing it.
    private bool HasRecentRound => !_rounds.IsOverdue
        && Timer.SinceLeaderHeard < EngineOptions.IdleInterval(_options) + _options.ShortestElectionTimeout;

    public static string VotersPath(QuorumOptions options) => Path.Combine(options.Directory, "voters");

    /// <summary>
    /// Starts on a new, empty log after a membership offer. It records a vote for the leader in the offer's term,
    /// because this broker may have voted in that term before it lost or deleted its log.
    /// </summary>
    public async Task StartAsync(VoterOffer offer, CancellationToken cancellation)
    {
        await _log.FollowAsync(offer.Term, offer.Leader, cancellation);
        await StartAsync(cancellation);
    }

    public async Task StartAsync(CancellationToken cancellation)
    {
        if (HasVote && Roll.Voters.Count == 1)
        {
            await _log.BeginTermAloneAsync(cancellation);
        }

        try
        {
            await _cluster.StartAsync(cancellation);
        }
        catch (IntegrityException e)
        {
            throw Damaged(_options, e);
        }

        Links.Update();
        _watching = WatchAsync();
        _leading = LeadAsync();
        _replicating = _rounds.RunAsync(_stopping.Token);
        Idle.Start();
        _renewing = _renewal.RunAsync(_stopping.Token);
    }

    public void Accept(BrokerId peer, Stream stream)
    {
        var inbound = new InboundStream(stream, peer, Links.Scale * _options.RequestTimeout, _environment);
        if (Gate.IsSuspended)
            inbound.Dispose();
        else
            _listener.Offer(Gate.Admit(new VoterConnection(inbound, $"from {peer}")), inbound);
    }

    /// <inheritdoc cref="QuorumLog.HasFreeDiskSpace"/>
    public bool HasFreeDiskSpace() => _log.HasFreeDiskSpace();

    /// <summary>Periodic upkeep of the links and the election timer. One caller at a time.</summary>
    /// <param name="isEligible">Whether this voter may campaign.</param>
    public async Task MaintainAsync(bool isEligible, CancellationToken cancellation)
    {
        Links.Update();
        if (_log.FailedToLeadIn is var failed && failed > _restartedIn)
        {
            _restartedIn = failed;
            if (failed == Term)
                await Timer.RestartAsync(cancellation);
        }

        await Timer.PauseAsync(!isEligible, cancellation);
        await Timer.AdjustAsync(cancellation);

        // In standby, DotNext notices a silent leader only if it has heard that leader in standby.
        if (Timer.IsPaused && Timer.SinceLeaderHeard > Links.LongestElectionTimeout)
            Gate.Lead(new MetadataLeadership(BrokerId.None, Term), CancellationToken.None);
    }

    /// <inheritdoc cref="RaftNode.AdoptTermAsync"/>
    public Task AdoptTermAsync(BrokerId voter, long term, CancellationToken cancellation) =>
        _cluster.AdoptTermAsync(voter, term, cancellation);

    public async ValueTask<ProposeOutcome> ProposeAsync(
        long term, IReadOnlyList<MetadataRecord> records, CancellationToken cancellation)
    {
        MetadataLeadership leadership = _feed.Leadership;
        return leadership == new MetadataLeadership(_options.Self, term)
            ? await UnlessSuspendedAsync(CommitAsync(term, records, cancellation), ProposeOutcome.Unknown)
            : ProposeOutcome.NotLeader(leadership.Leader);
    }

    public ValueTask<long> LeaderBarrierAsync(CancellationToken cancellation) =>
        Gate.IsSuspended ? new ValueTask<long>(-1) : UnlessSuspendedAsync(ConfirmLeadershipAsync(cancellation), -1);

    // DotNext cannot cancel a call that waits for the disk, and its caller has to move on to the next leader.
    private async ValueTask<T> UnlessSuspendedAsync<T>(ValueTask<T> call, T otherwise)
    {
        CancellationToken suspended = Gate.Suspended;
        try
        {
            return await call.AsTask().WaitAsync(suspended);
        }
        catch (OperationCanceledException) when (suspended.IsCancellationRequested)
        {
            return otherwise;
        }
    }

    private async ValueTask<long> ConfirmLeadershipAsync(CancellationToken cancellation)
    {
        // Not ApplyReadBarrierAsync: if leadership moves during that call, it becomes a follower's barrier, which
        // trusts the other node's claim to lead without confirming it with a quorum.
        try
        {
            long last = ((IAuditTrail)_log).LastEntryIndex;
            await _rounds.ForceAsync(cancellation);
            await _log.WaitForApplyAsync(last, cancellation);
            return _feed.Image.Index;
        }
        catch (Exception e) when (e is NotLeaderException or ObjectDisposedException)
        {
            return -1;
        }
    }

    public async ValueTask ResignAsync(EarlyElection succession, CancellationToken cancellation)
    {
        if (_feed.Leadership.Leader != _options.Self || Roll.Voters.Count == 1)
        {
            return;
        }

        // In standby this voter does not campaign, so that another one is elected. Standby is limited in time: if the
        // others lack one of this voter's entries, only this voter can win.
        long term = _feed.Leadership.Term;
        await StandByAsync(cancellation);
        using var patience = new CancellationTokenSource(2 * Links.LongestElectionTimeout, _environment.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        try
        {
            await succession.TransferAsync(this, term, linked.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // No successor was elected in time, so this voter may campaign again.
        }
        finally
        {
            await _cluster.RevertToNormalModeAsync(CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _cluster.LeaderChanged -= OnLeaderChanged;
        _cluster.ReplicationCompleted -= OnHeartbeat;
        Task supervising = Idle.StopAsync();
        await Links.DisposeAsync();
        await _cluster.StopAsync(CancellationToken.None);
        await _leading;
        await _replicating;
        await _renewing;
        await supervising;
        Gate.Lead(new MetadataLeadership(BrokerId.None, _log.Term));
        await _cluster.DisposeAsync();
        await _listener.DisposeAsync();
        await _log.DisposeAsync();
        await _watching;
        _stopping.Dispose();
    }

    /// <summary>As leader: replicates the log to the broker, then commits a configuration that includes it.</summary>
    /// <returns>False if its log did not catch up; nothing was changed.</returns>
    public Task<bool> AddAsync(BrokerId broker, CancellationToken cancellation) =>
        Links.JoinAsync(broker, () => _cluster.AddMemberAsync(VoterAddress.Of(broker), cancellation), cancellation);

    /// <summary>As leader: commits a configuration without the broker.</summary>
    public Task<bool> RemoveAsync(BrokerId broker, CancellationToken cancellation) =>
        _cluster.RemoveMemberAsync(VoterAddress.Of(broker), cancellation);

    public ValueTask<bool> AdoptAsync(VoterList roll, CancellationToken cancellation) =>
        _voters.AdoptAsync(roll, cancellation);

    /// <summary>
    /// Publishes the leader that DotNext knows, when this broker turns from an observer into a voter.
    /// </summary>
    public void TellLeader()
    {
        if (LeaderElsewhere() is var leader && leader != BrokerId.None)
        {
            Gate.Lead(new MetadataLeadership(leader, _log.Term));
        }
    }

    public BrokerId LeaderElsewhere() =>
        _cluster.Leader is { IsRemote: true } leader ? VoterAddress.Read(leader.EndPoint) : BrokerId.None;

    private TimeSpan? HeartbeatInterval() =>
        Leads && !Idle.SkipsRounds ? Links.HeartbeatFactor * EngineOptions.HeartbeatInterval(_options) : null;

    private async ValueTask<ProposeOutcome> CommitAsync(
        long term, IReadOnlyList<MetadataRecord> records, CancellationToken cancellation)
    {
        var proposal = new Proposal(term);
        if (!await EnterAsync(cancellation))
        {
            return ProposeOutcome.Unknown;
        }

        try
        {
            _feed.Image.Apply(records, long.MaxValue);
            var entry = new BinaryLogEntry
            {
                Term = term,
                Content = RecordCodec.Encode(records),
                Context = proposal,
            };

            // The append can block its thread on the disk, which must not be the caller's.
            await PoolThread.EnterAsync();
            await _cluster.ReplicateAsync(entry, cancellation);
            _rounds.Request();
        }
        catch (MetadataRecordException e)
        {
            _environment.Log.ProposalConflicts(e.Message);
            return ProposeOutcome.Conflict;
        }
        catch (Exception e) when (EndsProposal(e))
        {
            if (!proposal.Written)
            {
                return ProposeOutcome.NotLeader(_feed.Leadership.Leader);
            }
        }
        finally
        {
            _proposing.Release();
        }

        if (proposal.AppliedAt == 0)
        {
            return ProposeOutcome.Unknown;
        }

        return proposal.Contradicts ? ProposeOutcome.Conflict : ProposeOutcome.Committed(proposal.AppliedAt);
    }

    private static bool EndsProposal(Exception e) =>
        e is NotLeaderException or StaleTermException or StorageFullException or OperationCanceledException
            or ObjectDisposedException;

    // Holds back proposals and replicates the log first, for a limited time, so that a successor has all of it.
    private async Task StandByAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Links.ShortestElectionTimeout, _environment.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        bool isEntered = await EnterAsync(linked.Token);
        try
        {
            await _rounds.ReplicateAsync(linked.Token);
            await _cluster.EnableStandbyModeAsync(cancellation);
        }
        finally
        {
            if (isEntered)
                _proposing.Release();
        }
    }

    private async ValueTask<bool> EnterAsync(CancellationToken cancellation)
    {
        try
        {
            await _proposing.WaitAsync(cancellation);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task LeadAsync()
    {
        try
        {
            while (true)
            {
                CancellationToken leading = await WaitForLeadershipAsync();
                long term = _log.LeadsIn;
                if (await FoundAsync(term, leading))
                {
                    Gate.Lead(new MetadataLeadership(_options.Self, term), leading);
                    _environment.Log.Leads(term);
                }

                await EndOf(leading, _stopping.Token);
                PublishRemoteLeader();
                _environment.Log.LeadsNoMore(term);
            }
        }
        catch (Exception e) when (_stopping.IsCancellationRequested || e is OperationCanceledException)
        {
            // Stopped.
        }
        catch (Exception e)
        {
            _environment.Fail(e);
        }
    }

    // DotNext waits until the first entry of a term is applied, even after that leadership has ended. If the log was
    // truncated meanwhile, this voter's next term would never reach that index.
    private async Task<CancellationToken> WaitForLeadershipAsync()
    {
        while (true)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(
                _stopping.Token, Volatile.Read(ref _nextCampaign).Token);
            try
            {
                return await _cluster.WaitForLeadershipAsync(either.Token);
            }
            catch (OperationCanceledException) when (either.IsCancellationRequested)
            {
                _stopping.Token.ThrowIfCancellationRequested();
            }
        }
    }

    private void OnCampaigning(Action writeVote)
    {
        Timer.EndSuspension();
        Timer.RestoreTimeout();
        _ = Interlocked.Exchange(ref _nextCampaign, new CancellationTokenSource()).CancelAsync();
        Timer.Vote(writeVote);
        Timer.ExtendCandidacy(Links.VoteTimeout);
    }

    // The cluster's first leader creates the cluster id. Nothing else can be committed before that.
    private async ValueTask<bool> FoundAsync(long term, CancellationToken leading)
    {
        while (_feed.Image.ClusterId.IsEmpty && !leading.IsCancellationRequested)
        {
            var cluster = ClusterId.New(_environment.Random);
            MetadataRecord[] records = Bootstrap.Records(cluster, _options.FoundingLevel);
            if ((await CommitAsync(term, records, leading)).Status == ProposeStatus.Committed)
            {
                _environment.Log.ClusterFounded(cluster);
            }
        }

        return !leading.IsCancellationRequested;
    }

    private QuorumLog OpenLog(LogFiles files)
    {
        try
        {
            return new QuorumLog(EngineOptions.Log(_options), _machine, files, _options.Reserve, _voters)
            {
                Checked = _machine.Trust,
                SnapshotRejected = _renewal.Request,
            };
        }
        catch (Exception e) when (e is IntegrityException or WriteAheadLog.UnsupportedCheckpointVersionException)
        {
            throw Damaged(_options, e);
        }
    }

    private static MetadataLogDamagedException Damaged(QuorumOptions options, Exception e) =>
        new($"the metadata log in {options.Directory} can't be read: {e.Message}", e);

    // A background error, such as a failed flush, stops DotNext's log, which reports it only to waiting callers.
    private async Task WatchAsync()
    {
        try
        {
            await _log.WaitForApplyAsync(long.MaxValue, _stopping.Token);
        }
        catch (Exception) when (_stopping.IsCancellationRequested)
        {
            // Stopped.
        }
        catch (Exception e)
        {
            _environment.Fail(e);
        }
    }

    // Called in the order of the changes. LeadAsync publishes this voter's own leadership, once its image is current.
    private void OnLeaderChanged(RaftCluster<RaftClusterMember> cluster, RaftClusterMember? leader)
    {
        if (leader is { IsRemote: false })
        {
            // A new DotNext leader first sends what follows its first entry, which the followers reject. It would retry
            // only a heartbeat later, and the leadership is not published before that entry is committed.
            _rounds.Request();
        }
        else if (HasVote)
        {
            PublishRemoteLeader();
        }
    }

    // DotNext reports no change when the same leader is elected again.
    private void OnHeartbeat(RaftCluster<RaftClusterMember> cluster, RaftClusterMember leader)
    {
        if (HasVote)
            PublishRemoteLeader();
    }

    // Reads and publishes in one step: the end of a leadership must not overwrite the news of its successor.
    private void PublishRemoteLeader()
    {
        lock (_publishing)
            Gate.Lead(new MetadataLeadership(LeaderElsewhere(), _log.Term));
    }

    private static async Task EndOf(CancellationToken leading, CancellationToken stopping)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration registration = leading.Register(() => ended.TrySetResult());
        await ended.Task.WaitAsync(stopping);
    }
}
