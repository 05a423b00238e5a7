using Broker.Model;
using Broker.Raft.Tests.Clusters;
using Xunit;

namespace Broker.Raft.Tests.Lessons;

/// <summary>Lesson 10: an answer never runs ahead of a flush, whoever pauses and whoever loses power.</summary>
public sealed class SlowDiskTests
{
    [Theory]
    [InlineData(3, 10)]
    [InlineData(3, 20)]
    [InlineData(3, 40)]
    [InlineData(5, 20)]
    public void A_leader_is_elected_within_two_terms_although_votes_outlast_the_timeout(int voters, int flushTicks)
    {
        for (int seed = 1; seed <= 20; seed++)
        {
            var group = new Group(voters, seed: seed);
            Term before = group.Elect(1).Core.CurrentTerm;
            group[1].Crash();
            int[] waited = new int[voters + 1];
            for (int tick = 0; tick < Group.Patience && !group.Nodes.Any(node => node.IsLeader); tick++)
            {
                group.Tick(flushes: _ => false);
                foreach (Node node in group.Nodes.Where(node => node.DurableHard.Term != node.Core.CurrentTerm))
                {
                    if (++waited[node.Id.Value] % flushTicks == 0)
                        node.Flush();
                }
            }

            Assert.True(Assert.Single(group.Nodes, node => node.IsLeader).Core.CurrentTerm <= before.Next().Next());
        }
    }

    [Fact]
    public void Lesson_10_What_was_acknowledged_survives_power_loss_of_a_majority()
    {
        var group = new Group(3);
        group.Elect(1);
        group.Propose(1, 5);
        group.Settle(node => node.Id.Value != 3);
        LogIndex acknowledged = group[1].Core.CommitIndex;
        Assert.Equal(new LogIndex(6), acknowledged);
        foreach (int id in new[] { 1, 2, 3 })
            group[id].Crash();
        foreach (int id in new[] { 1, 2, 3 })
            group[id].Restart();
        group.TickUntil(() => group.Nodes.Any(node => node.Core.IsLeaderReady));
        Node leader = group.Nodes.Single(node => node.IsLeader);
        Assert.True(leader.Core.CommitIndex > acknowledged);
        Assert.NotEqual(3, leader.Id.Value);
    }
}
