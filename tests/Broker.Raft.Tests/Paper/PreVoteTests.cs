using Broker.Model;
using Broker.Raft.Tests.Clusters;
using Xunit;

namespace Broker.Raft.Tests.Paper;

/// <summary>Pre-vote (9.6).</summary>
public sealed class PreVoteTests
{
    [Fact]
    public void Section_9_6_A_node_that_was_cut_off_does_not_raise_its_term()
    {
        var group = new Group(3);
        group.Elect(1);
        group.Isolate(3);
        group.Tick(20 * RaftOptions.Default.ElectionTicks);
        Assert.Equal(new Term(1), group[3].Core.CurrentTerm);
    }

    [Fact]
    public void Section_9_6_Its_return_does_not_disturb_the_leader()
    {
        var group = new Group(3);
        group.Elect(1);
        group.Isolate(3);
        group.Tick(20 * RaftOptions.Default.ElectionTicks);
        group.Heal();
        group.Tick(4 * RaftOptions.Default.ElectionTicks);
        Assert.Equal((true, new Term(1)), (group[1].IsLeader, group[1].Core.CurrentTerm));
    }

    [Fact]
    public void Section_9_6_A_pre_vote_changes_neither_term_nor_vote()
    {
        var group = new Group(3);
        group[2].Receive(new Packet(
            new RaftMessage { Kind = MessageKind.PreVote, From = new(1), To = new(2), Term = new(1) }, []));
        RaftMessage answer = Assert.Single(group[2].Outgoing).Message;
        Assert.Equal((MessageKind.PreVoteReply, new Term(1), false), (answer.Kind, answer.Term, answer.Rejected));
        Assert.Equal(HardState.Initial, group[2].DurableHard);
        Assert.Equal(Term.Zero, group[2].Core.CurrentTerm);
    }

    [Fact]
    public void Section_9_6_A_node_behind_in_terms_learns_the_term_from_the_refusal()
    {
        var group = new Group(3, (setup, id) => setup with
        {
            Hard = new HardState(new Term(id.Value == 1 ? 3 : 8), BrokerId.None),
        });
        group[1].Campaign();
        group.Settle();
        Assert.Equal(new Term(8), group[1].Core.CurrentTerm);
    }

    [Fact]
    public void Of_two_that_ask_at_once_one_gives_way_and_the_vote_is_not_split()
    {
        for (int seed = 0; seed < 50; seed++)
        {
            var group = new Group(3, seed: seed);
            group.Elect(1);
            group[1].Crash();
            group[2].Campaign();
            group[3].Campaign();
            group[2].Input(() => group[2].Core.PeerGone(new BrokerId(1)));
            group[3].Input(() => group[3].Core.PeerGone(new BrokerId(1)));
            int ticks = group.TickUntil(() => group[2].IsLeader || group[3].IsLeader);
            Assert.InRange(ticks, 0, RaftOptions.Default.PeerGoneTicks + 1);
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Who_asked_before_the_others_missed_the_leader_is_elected_once_they_do(int voters)
    {
        for (int seed = 0; seed < 50; seed++)
        {
            // Those behind are no majority, so that they need 2 as it needs them.
            Group group = WhereSomeAreBehind(voters, seed);
            group[1].Crash();
            LosePeer(group, 2);
            group.Settle();
            Assert.False(group[2].IsLeader);

            for (int id = group.Voters.Majority + 1; id <= voters; id++)
                LosePeer(group, id);
            group.Settle();
            int ticks = group.TickUntil(() => group.Nodes.Any(node => node.IsLeader));
            Assert.InRange(ticks, 0, RaftOptions.Default.PeerGoneTicks);
            Assert.True(group[2].IsLeader);
        }
    }

    [Fact]
    public void A_follower_with_the_longer_log_does_not_wait_for_its_own_timeout()
    {
        Group group = WhereSomeAreBehind(voters: 3, seed: 1);
        group[1].Crash();
        group[2].Core.StaysBack = true;
        LosePeer(group, 2);
        group[2].Core.StaysBack = false;
        LosePeer(group, 3);
        group.Settle();
        Assert.True(group[2].IsLeader);
    }

    [Fact]
    public void Who_hears_its_leader_does_not_ask_for_votes_because_another_does()
    {
        Group group = WhereSomeAreBehind(voters: 3, seed: 1);
        LosePeer(group, 3);
        group.Tick(RaftOptions.Default.PeerGoneTicks + 1);
        Assert.Equal((RaftRole.Follower, RaftRole.Leader), (group[2].Core.Role, group[1].Core.Role));
    }

    /// <summary>1 leads, and only a bare majority, the lowest ids, has its last entry.</summary>
    private static Group WhereSomeAreBehind(int voters, int seed)
    {
        var group = new Group(voters, seed: seed);
        group.Elect(1);
        group.Cut(message => message.Kind == MessageKind.Append && message.To.Value > group.Voters.Majority);
        group.Propose(1);
        group.Settle();
        group.Mend();
        return group;
    }

    private static void LosePeer(Group group, int id) =>
        group[id].Input(() => group[id].Core.PeerGone(new BrokerId(1)));
}
