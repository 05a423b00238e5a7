using System.Runtime.CompilerServices;
using DotNext.Diagnostics;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

/// <summary>
/// Controls when DotNext starts an election: at once when the leader is known to be gone, later when the voters are far
/// apart or their disks are slow, and not at all while this voter should not lead. DotNext has no API for the first
/// two, so this writes three of its private fields, and LeadershipTransferTests fails if an update renames them. They
/// affect only timing, and would matter to safety only with leader leases, which are off.
/// </summary>
/// <param name="range">The range that this voter's election timeout should be in now.</param>
internal sealed class ElectionTimer(RaftCluster cluster, Func<(TimeSpan Shortest, TimeSpan Longest)> range, int seed)
{
    /// <summary>
    /// The time from a candidate's vote to its first heartbeat, in writes of a vote: the voters write the term and
    /// their votes, and the winner appends an entry.
    /// </summary>
    private const int WritesPerElection = 6;

    private static readonly TimeSpan LongestElection = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly double _heartbeatThreshold = Fields<RaftClusterMember>.HeartbeatThreshold(cluster);
    private int? _normalTimeout;
    private int _isRestarting;
    private bool _isOutdated;
    private volatile bool _isPaused;

    /// <summary>While paused, this node votes and replicates, but does not campaign.</summary>
    public bool IsPaused => _isPaused;

    public TimeSpan SinceLeaderHeard => Timestamp.VolatileRead(in Fields<RaftClusterMember>.LastHeard(cluster)).Elapsed;

    /// <summary>Lets this node vote although it heard from the leader within its election timeout.</summary>
    public void ForgetLeader() => Timestamp.VolatileWrite(ref Fields<RaftClusterMember>.LastHeard(cluster), default);

    /// <summary>Makes a follower start a pre-vote. If that fails, it continues with its normal timeout.</summary>
    public Task ExpireAsync()
    {
        ForgetLeader();
        return RestartAsync(isExpired: true, CancellationToken.None);
    }

    /// <summary>Makes this node a follower whose timeout starts now.</summary>
    public Task RestartAsync(CancellationToken cancellation) => RestartAsync(isExpired: false, cancellation);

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
            await cluster.EnableStandbyModeAsync(cancellation);
        else if (_isPaused)
            await cluster.RevertToNormalModeAsync(cancellation);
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

    /// <summary>Sets the heartbeat interval of this node's next leadership, relative to the configured one.</summary>
    public void StretchHeartbeats(double factor) =>
        Volatile.Write(ref Fields<RaftClusterMember>.HeartbeatThreshold(cluster), factor * _heartbeatThreshold);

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

    private async Task RestartAsync(bool isExpired, CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _isRestarting, 1) != 0)
            return;

        try
        {
            // A new follower state reads the timeout once. A node in standby is paused, resigning or stopping.
            if (await cluster.EnableStandbyModeAsync(cancellation))
                await ResumeAsync(isExpired, cancellation);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The node has stopped.
        }
        finally
        {
            Volatile.Write(ref _isRestarting, 0);
        }
    }

    private async Task ResumeAsync(bool isExpired, CancellationToken cancellation)
    {
        if (isExpired)
        {
            lock (_gate)
                _normalTimeout = Interlocked.Exchange(ref Fields<RaftClusterMember>.Milliseconds(cluster), 1);
        }

        try
        {
            await cluster.RevertToNormalModeAsync(cancellation);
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
