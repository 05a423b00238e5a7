using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

/// <summary>
/// Sends the leader's commit index to the other voters at once. They learn it only from the leader's next message, so
/// waiting for a heartbeat would delay every change on them by a large part of an election timeout. At most one round
/// is in flight; commits during a round are sent with the next.
/// </summary>
internal sealed class CommitNotifier(RaftCluster cluster)
{
    private readonly SemaphoreSlim _committed = new(0);

    public void Committed() => _committed.Release();

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                await _committed.WaitAsync(stopping);
                while (_committed.Wait(TimeSpan.Zero, CancellationToken.None))
                {
                    // One round covers all pending commits.
                }

                await TellAsync(stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Stopped.
        }
    }

    private async Task TellAsync(CancellationToken stopping)
    {
        try
        {
            await cluster.ForceReplicationAsync(stopping);
        }
        catch (Exception e) when (e is NotLeaderException or ObjectDisposedException or OperationCanceledException)
        {
            // The next leader sends the commit index. If this voter is stopping, the loop notices that.
        }
    }
}
