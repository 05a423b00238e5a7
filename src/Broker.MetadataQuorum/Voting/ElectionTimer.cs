using System.Runtime.CompilerServices;
using DotNext.Diagnostics;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

/// <summary>
/// Shortens DotNext's waits when the leader is known to be gone. DotNext has no API for that, so this writes two of its
/// private fields, and LeadershipTransferTests fails if an update renames them. Both affect only when an election
/// starts: they would matter to safety only with leader leases, which are off.
/// </summary>
internal sealed class ElectionTimer(RaftCluster cluster)
{
    private readonly Lock _gate = new();
    private int? _normalTimeout;
    private int _isExpiring;

    /// <summary>Lets this node vote although it heard from the leader within its election timeout.</summary>
    public void ForgetLeader() => Timestamp.VolatileWrite(ref Fields<RaftClusterMember>.LastHeard(cluster), default);

    /// <summary>Makes a follower start a pre-vote. If that fails, it continues with its normal timeout.</summary>
    public async Task ExpireAsync()
    {
        ForgetLeader();
        if (Interlocked.Exchange(ref _isExpiring, 1) != 0)
            return;

        try
        {
            // A new follower state reads the timeout once. A node that is in standby already is resigning or stopping.
            if (await cluster.EnableStandbyModeAsync(CancellationToken.None))
                await ResumeExpiredAsync();
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The node has stopped.
        }
        finally
        {
            Volatile.Write(ref _isExpiring, 0);
        }
    }

    /// <summary>Must be called before a candidacy, which takes the same field as the deadline for its votes.</summary>
    public void RestoreTimeout()
    {
        lock (_gate)
        {
            if (_normalTimeout is { } normal)
                Volatile.Write(ref Fields<RaftClusterMember>.Milliseconds(cluster), normal);
            _normalTimeout = null;
        }
    }

    private async Task ResumeExpiredAsync()
    {
        lock (_gate)
            _normalTimeout = Interlocked.Exchange(ref Fields<RaftClusterMember>.Milliseconds(cluster), 1);
        try
        {
            await cluster.RevertToNormalModeAsync(CancellationToken.None);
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
    }
}
