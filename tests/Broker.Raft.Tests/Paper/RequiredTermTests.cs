using Broker.Model;
using Broker.Raft.Tests.Clusters;
using Xunit;

namespace Broker.Raft.Tests.Paper;

/// <summary>Skipping terms, which need only increase (3.3).</summary>
public sealed class RequiredTermTests
{
    private static readonly Term Min = new(1000);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_leader_succeeds_itself_once_without_a_timeout_and_keeps_its_entries(int voters)
    {
        var group = new Group(voters);
        group.Elect(1);
        group.Propose(1, 3);
        LogIndex last = group[1].Log.LastIndex;

        Require(group[1]);
        group.Settle();

        Assert.True(group[1].Core.IsLeaderReady);
        Assert.Equal(last + 1, group[1].Core.CommitIndex);
        Require(group[1]);
        group.Tick(3 * RaftOptions.Default.ElectionTicks);
        Assert.All(group.Nodes, node => Assert.Equal(Min, node.Core.CurrentTerm));
    }

    [Fact]
    public void A_follower_waits_for_an_election()
    {
        var group = new Group(3);
        group.Elect(1);
        Term term = group[1].Core.CurrentTerm;
        Require(group[2]);
        Require(group[3]);
        group.Tick(3 * RaftOptions.Default.ElectionTicks);
        Assert.Equal(term, group[2].Core.CurrentTerm);

        group.Isolate(1);

        group.TickUntil(() => group[2].IsLeader || group[3].IsLeader);
        Assert.True(group[2].Core.CurrentTerm >= Min);
    }

    [Fact]
    public void A_leader_waits_for_the_end_of_its_transfer()
    {
        var group = new Group(3);
        group.Elect(1);
        group.Isolate(3);
        group.Propose(1);
        group[1].Input(() => Assert.True(group[1].Core.TransferLeadership(new BrokerId(3))));

        Require(group[1]);

        Assert.True(group[1].Core.CurrentTerm < Min);
        group.TickUntil(() => group[1].Core is { IsLeaderReady: true } core && core.CurrentTerm == Min);
    }

    private static void Require(Node node) => node.Input(() => node.Core.RequireTerm(Min));
}
