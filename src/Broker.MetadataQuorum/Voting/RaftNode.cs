using Broker.Model;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Broker.MetadataQuorum;

/// <summary>DotNext's node, with access to one of its protected members.</summary>
internal sealed class RaftNode(RaftCluster.NodeConfiguration configuration) : RaftCluster(configuration)
{
    public bool Leads => Leader is { IsRemote: false } && !ConsensusToken.IsCancellationRequested;

    /// <summary>
    /// Adopts another voter's term, unless a leader was heard recently. DotNext ignores the term in a pre-vote
    /// response, so a voter with the higher term and one with the longer log would refuse each other forever.
    /// </summary>
    public async Task AdoptTermAsync(BrokerId voter, long term, CancellationToken cancellation)
    {
        // A vote request with an impossible log changes the term under DotNext's own lock, and is never granted.
        ClusterMemberId sender = ClusterMemberId.FromEndPoint(VoterAddress.Of(voter));
        await VoteAsync(sender, term, lastLogIndex: -1, lastLogTerm: -1, stateVersion: 0, cancellation);
    }

    /// <summary>
    /// DotNext fails these tasks when it stops, whether or not anything awaits them. The host of an embedded broker
    /// would get an UnobservedTaskException for each.
    /// </summary>
    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (!disposing)
            return;
        Task[] all = [Readiness, WaitForLeaderAsync(Timeout.InfiniteTimeSpan), WaitForLeadershipAsync()];
        foreach (Task failed in all)
            _ = failed.Exception;
    }
}
