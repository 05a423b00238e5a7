using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

/// <summary>
/// Starts the leader's replication rounds, because DotNext's own heartbeat has the slow rate of an idle quorum. A round
/// follows each heartbeat interval, and each commit: followers learn the commit index only from the leader's next
/// message. At most one round is in flight; requests during a round are served by the next.
/// </summary>
/// <param name="interval">The heartbeat interval, or null while no heartbeats are needed.</param>
/// <param name="timeout">A round that takes longer is overdue.</param>
internal sealed class LeaderRounds(
    RaftCluster cluster, Func<TimeSpan?> interval, TimeSpan timeout, QuorumEnvironment environment)
{
    private readonly SemaphoreSlim _requests = new(0);

    /// <summary>The timestamp since which callers have waited without a round completing, or 0.</summary>
    private long _awaitedSince;
    private int _waiters;

    public bool IsOverdue =>
        Volatile.Read(ref _awaitedSince) is not 0 and var since && environment.Time.GetElapsedTime(since) > timeout;

    /// <summary>Starts a round at once. Also call it when heartbeats become necessary.</summary>
    public void Request() => _requests.Release();

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            Task requested = _requests.WaitAsync(stopping);
            for (long began = environment.Time.GetTimestamp(); ;)
            {
                if (interval() - environment.Time.GetElapsedTime(began) is not { } left)
                    await requested;
                else if (left > TimeSpan.Zero)
                    await requested.EndsWithinAsync(left, environment.Time);
                stopping.ThrowIfCancellationRequested();
                bool wasRequested = requested.IsCompleted;
                while (_requests.Wait(TimeSpan.Zero, CancellationToken.None))
                {
                    // One round serves all pending requests.
                }

                if (wasRequested)
                    requested = _requests.WaitAsync(stopping);
                began = environment.Time.GetTimestamp();

                // DotNext can miss a waiter that arrives as a round ends, and only a further round releases it.
                using var expiry = new CancellationTokenSource(timeout, environment.Ticks);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, stopping);
                await ReplicateAsync(either.Token);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Stopped.
        }
        catch (Exception failure)
        {
            environment.Fail(failure);
        }
    }

    /// <summary>Runs one round.</summary>
    /// <exception cref="NotLeaderException">This voter no longer leads.</exception>
    public async Task ForceAsync(CancellationToken cancellation)
    {
        Interlocked.CompareExchange(ref _awaitedSince, environment.Time.GetTimestamp(), 0);
        Interlocked.Increment(ref _waiters);
        try
        {
            await cluster.ForceReplicationAsync(cancellation);
        }
        finally
        {
            Interlocked.Decrement(ref _waiters);
        }

        Volatile.Write(ref _awaitedSince, Volatile.Read(ref _waiters) > 0 ? environment.Time.GetTimestamp() : 0);
    }

    /// <summary>Runs one round, unless this voter no longer leads.</summary>
    public async Task ReplicateAsync(CancellationToken cancellation)
    {
        try
        {
            await ForceAsync(cancellation);
        }
        catch (Exception e) when (e is NotLeaderException or ObjectDisposedException or OperationCanceledException)
        {
            // The next leader sends the commit index. If this voter is stopping, the loop notices that.
        }
    }
}
