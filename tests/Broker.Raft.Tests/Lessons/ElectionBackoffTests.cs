using Broker.Raft.Tests.Clusters;
using Xunit;

namespace Broker.Raft.Tests.Lessons;

public sealed class ElectionBackoffTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_leader_is_elected_although_votes_take_longer_than_the_election_timeout(int seed)
    {
        var group = new Group(3, seed: seed);
        for (int round = 0; round < 40 && !group.Nodes.Any(node => node.IsLeader); round++)
        {
            group.Tick(2 * RaftOptions.Default.ElectionTicks + 1, flushes: _ => false);
            foreach (Node node in group.Nodes)
                node.Flush();
            group.Settle(flushes: _ => false);
        }

        Node leader = Assert.Single(group.Nodes, node => node.IsLeader);

        // The backoff ends with the election.
        group.Tick(10);
        group.Isolate(leader.Id.Value);
        group.Tick(2 * RaftOptions.Default.ElectionTicks);
        Assert.Contains(group.Nodes, node => node != leader && node.IsLeader);
    }
}
