using System.Runtime.CompilerServices;
using DotNext.Diagnostics;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

/// <summary>
/// Controls when DotNext starts an election: at once when the leader is known to be gone, later when the voters are far
/// apart or their disks are slow, and not at all while this voter should not lead, or while <see cref="IdleQuorum"/>
/// watches the leader. DotNext has no API for most of that, so this writes three of its private fields, and
/// LeadershipTransferTests fails if an update renames them. They affect only timing, and would matter to safety only
/// with leader leases, which are off.
/// </summary>
/// <param name="range">The range that this voter's election timeout should be in now.</param>
/// <param name="suspendedTimeout">DotNext's timeout while it is <see cref="IsSuspended"/>.</param>
internal sealed class ElectionTimer(
    RaftCluster cluster, Func<(TimeSpan Shortest, TimeSpan Longest)> range, TimeSpan suspendedTimeout, int seed)
{
    /// <summary>
    /// The time from a candidate's vote to its first heartbeat, in writes of a vote: the voters write the term and
    /// their votes, and the winner appends an entry.
    /// </summary>
    private const int WritesPerElection = 6;

    private static readonly TimeSpan LongestElection = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private int? _normalTimeout;
    private bool _isRestarting;
    private bool _mustExpire;
    private volatile bool _isSuspended;
    private volatile bool _isRelying;
    private Timestamp _refreshedAt;
    private bool _isOutdated;
    private volatile bool _isPaused;

    private enum Restart
    {
        Normal,
        Expired,
        Suspended,
    }

    /// <summary>While paused, this node votes and replicates, but does not campaign.</summary>
    public bool IsPaused => _isPaused;

    public TimeSpan SinceLeaderHeard => Timestamp.VolatileRead(in Fields<RaftClusterMember>.LastHeard(cluster)).Elapsed;

    public TimeSpan Timeout => cluster.ElectionTimeout;

    /// <summary>Whether DotNext's timer is too long to detect a failure, so that the caller must do that.</summary>
    public bool IsSuspended => _isSuspended;

    /// <summary>Whether it is suspended, and <see cref="Refresh"/> has an effect.</summary>
    public bool IsRelying => _isRelying;

    /// <summary>Whether DotNext has heard a leader since the last <see cref="Refresh"/>.</summary>
    public bool HasHeardEngine => Timestamp.VolatileRead(in Fields<RaftClusterMember>.LastHeard(cluster))
        > Timestamp.VolatileRead(in _refreshedAt);

    /// <summary>While suspended: the time since the last sign of the leader.</summary>
    public TimeSpan Silence => HasHeardEngine ? SinceLeaderHeard : Timestamp.VolatileRead(in _refreshedAt).Elapsed;

    /// <summary>Counts a sign of the leader as one of DotNext's heartbeats, so that votes are still withheld.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            if (!_isRelying)
                return;

            var now = new Timestamp();
            Timestamp.VolatileWrite(ref _refreshedAt, now);
            Timestamp.VolatileWrite(ref Fields<RaftClusterMember>.LastHeard(cluster), now);
        }
    }

    /// <summary>Lets this node vote although it heard from the leader within its election timeout.</summary>
    public void ForgetLeader()
    {
        lock (_gate)
        {
            _isRelying = false;
            Timestamp.VolatileWrite(ref Fields<RaftClusterMember>.LastHeard(cluster), default);
        }
    }

    /// <summary>Makes a follower start a pre-vote. If that fails, it continues with its normal timeout.</summary>
    public Task ExpireAsync()
    {
        ForgetLeader();
        return RestartAsync(Restart.Expired, CancellationToken.None);
    }

    /// <summary>Makes this node a follower whose normal timeout starts now.</summary>
    public Task RestartAsync(CancellationToken cancellation) => RestartAsync(Restart.Normal, cancellation);

    /// <summary>Makes this node a follower that is <see cref="IsSuspended"/> until the next restart.</summary>
    public Task SuspendAsync() => RestartAsync(Restart.Suspended, CancellationToken.None);

    /// <summary>Call when the node stops being a follower, which discards its timer.</summary>
    public void EndSuspension()
    {
        lock (_gate)
            _isSuspended = _isRelying = false;
    }

    /// <summary>Brings the timeout into its range. One caller at a time, as for <see cref="PauseAsync"/>.</summary>
    public async Task AdjustAsync(CancellationToken cancellation)
    {
        lock (_gate)
            _isOutdated |= _normalTimeout is null && Clamp();

        // Without a leader, a restart would only delay the election.
        if (_isOutdated && cluster.Leader is { IsRemote: true } && SinceLeaderHeard < cluster.ElectionTimeout / 2)
        {
            _isOutdated = false;
            await RestartAsync(cancellation);
        }
    }

    public async Task PauseAsync(bool pauses, CancellationToken cancellation)
    {
        if (pauses)
        {
            await cluster.EnableStandbyModeAsync(cancellation);
            EndSuspension();
        }
        else if (_isPaused)
        {
            await cluster.RevertToNormalModeAsync(cancellation);
        }

        _isPaused = pauses;
    }

    /// <summary>
    /// Runs the write of a vote. If that is slow, this node rejects other candidates until the election has had time to
    /// finish, or a leader is heard. Its timeout stays short, so that it still detects a silent leader quickly.
    /// </summary>
    public void Vote(Action write)
    {
        // DotNext rejects votes and pre-votes until an election timeout after this time.
        ref Timestamp lastHeard = ref Fields<RaftClusterMember>.LastHeard(cluster);
        var began = new Timestamp();
        Timestamp.VolatileWrite(ref lastHeard, began + LongestElection);
        try
        {
            write();
        }
        finally
        {
            long election = Math.Min(WritesPerElection * began.Elapsed.Ticks, LongestElection.Ticks);
            TimeSpan excess = TimeSpan.FromTicks(election) - range().Shortest;
            Timestamp.VolatileWrite(ref lastHeard, excess > TimeSpan.Zero ? new Timestamp() + excess : default);
        }
    }

    /// <summary>
    /// Sets the deadline for the votes of the candidacy that starts now. DotNext reads it from the field of the
    /// election timeout, so <see cref="RestoreTimeout"/> must follow when the first vote is requested.
    /// </summary>
    public void ExtendCandidacy(TimeSpan deadline)
    {
        if (!cluster.Members.Any(member => member.IsRemote))
            return;
        lock (_gate)
        {
            Volatile.Write(ref Fields<RaftClusterMember>.Milliseconds(cluster), (int)deadline.TotalMilliseconds);

            // A candidate that hears a leader before its first request follows with this timeout.
            _isOutdated = true;
        }
    }

    /// <summary>Ends a timeout that was shortened or extended.</summary>
    public void RestoreTimeout()
    {
        lock (_gate)
        {
            if (_normalTimeout is { } normal)
                Volatile.Write(ref Fields<RaftClusterMember>.Milliseconds(cluster), normal);
            _normalTimeout = null;
            Clamp();
        }
    }

    /// <summary>Multiplies DotNext's heartbeat interval, beyond what it lets one configure. Call it once.</summary>
    public void StretchHeartbeats(double factor) => Fields<RaftClusterMember>.HeartbeatThreshold(cluster) *= factor;

    // DotNext draws a timeout from its configured range again after each failed election.
    private bool Clamp()
    {
        (TimeSpan shortest, TimeSpan longest) = range();
        (int lower, int upper) = ((int)shortest.TotalMilliseconds, (int)longest.TotalMilliseconds);
        ref int timeout = ref Fields<RaftClusterMember>.Milliseconds(cluster);
        if (timeout >= lower && timeout <= upper)
            return false;
        Volatile.Write(ref timeout, _random.Next(lower, upper + 1));
        return true;
    }

    private async Task RestartAsync(Restart restart, CancellationToken cancellation)
    {
        lock (_gate)
        {
            // An election must not be lost to another restart, nor be repeated by one.
            _mustExpire |= restart == Restart.Expired;
            if (_isRestarting)
                return;
            (_isRestarting, _isSuspended, _isRelying) = (true, false, false);
        }

        do
        {
            try
            {
                // A new follower state reads the timeout once. A node in standby is paused, resigning or stopping.
                if (await cluster.EnableStandbyModeAsync(cancellation))
                    restart = await ResumeAsync(restart);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                // The node has stopped.
            }
        }
        while (MustRepeat(ref restart));
    }

    private bool MustRepeat(ref Restart restart)
    {
        lock (_gate)
        {
            _isRestarting = _mustExpire && restart != Restart.Expired;
            (_mustExpire, restart) = (false, Restart.Expired);
            return _isRestarting;
        }
    }

    private async Task<Restart> ResumeAsync(Restart restart)
    {
        lock (_gate)
        {
            restart = _mustExpire ? Restart.Expired : restart;
            _isSuspended = _isRelying = restart == Restart.Suspended;
            Refresh();
            if (restart != Restart.Normal)
            {
                int timeout = _isSuspended ? (int)suspendedTimeout.TotalMilliseconds : 1;
                _normalTimeout = Interlocked.Exchange(ref Fields<RaftClusterMember>.Milliseconds(cluster), timeout);
            }
        }

        try
        {
            await cluster.RevertToNormalModeAsync(CancellationToken.None);
            return restart;
        }
        finally
        {
            RestoreTimeout();
        }
    }

    private static class Fields<TMember>
        where TMember : class, IRaftClusterMember, IDisposable
    {
        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "lastUpdated")]
        public static extern ref Timestamp LastHeard(RaftCluster<TMember> cluster);

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "electionTimeout")]
        public static extern ref int Milliseconds(RaftCluster<TMember> cluster);

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "heartbeatThreshold")]
        public static extern ref double HeartbeatThreshold(RaftCluster<TMember> cluster);
    }
}
