using System.Collections.Immutable;
using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Checks that a leader which removes itself leaves voters that can elect a successor. They may all reach the leader
/// but not each other, and a group without a leader cannot change its members again.
/// </summary>
internal static class Succession
{
    /// <summary>False during a joint configuration, so that a change can always be reverted.</summary>
    public static bool WouldFail(RaftCore core, VoterSet target, PeerTopology topology) =>
        core.Role == RaftRole.Leader && !target.Contains(core.Self)
        && !core.Configuration.IsJoint && core.Configuration.IsVoter(core.Self)
        && !AreConnected(target.Voters.RemoveAll(voter => Abstains(core, voter)), target.Majority, topology);

    // The core itself refuses a learner that abstains.
    private static bool Abstains(RaftCore core, BrokerId member) =>
        core.Configuration.IsVoter(member) && core.Progress(member) is { Abstains: true };

    /// <summary>
    /// Whether at least <paramref name="count"/> of the brokers all reach each other. One that reaches the others is
    /// not enough, because it loses the election if its log is shorter.
    /// </summary>
    private static bool AreConnected(ImmutableArray<BrokerId> brokers, int count, PeerTopology topology)
    {
        if (count == 0)
            return true;
        if (brokers.Length < count)
            return false;

        ImmutableArray<BrokerId> others = brokers.RemoveAt(0);
        return AreConnected(others.RemoveAll(other => !topology.CanReplicate(brokers[0], other)), count - 1, topology)
            || AreConnected(others, count, topology);
    }
}
