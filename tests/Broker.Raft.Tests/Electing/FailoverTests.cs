using Broker.Model;
using Broker.Raft.Tests.Clusters;
using Xunit;

namespace Broker.Raft.Tests.Electing;

/// <summary>Broker 1 leads and dies. No election timeout may pass, however the survivors learn of that.</summary>
public sealed class FailoverTests
{
    private static readonly BrokerId Dead = new(1);

    [Theory]
    [InlineData(2, 3, false, 2)]
    [InlineData(3, 2, false, 2)]
    [InlineData(2, 3, true, 3)]
    [InlineData(3, 2, true, 3)]
    public void The_preferred_survivor_wins_without_a_tick_whichever_notices_first(
        int first, int second, bool prefersHigherId, int winner)
    {
        Group group = WithDeadLeader(3);
        group[2].Core.PrefersHigherId = group[3].Core.PrefersHigherId = () => prefersHigherId;
        Notice(group[first]);
        group.Settle();
        Notice(group[second]);
        group.Settle();
        Assert.Equal((true, new Term(2)), (group[winner].Core.IsLeaderReady, group[winner].Core.CurrentTerm));
    }

    [Fact]
    public void A_survivor_that_notices_late_and_does_not_campaign_is_asked_again()
    {
        Group group = WithDeadLeader(3);
        group[3].Core.StaysBack = true;
        Notice(group[2]);
        group.Settle();
        Notice(group[3]);
        group.Tick();
        Assert.True(group[2].Core.IsLeaderReady);
    }

    [Fact]
    public void A_late_message_of_the_dead_leader_counts_only_until_its_session_ends()
    {
        Group group = WithDeadLeader(3);
        Notice(group[2]);
        Notice(group[3]);
        group[3].Receive(new Packet(
            new RaftMessage { Kind = MessageKind.Heartbeat, From = Dead, To = new(3), Term = new(1) }, []));
        group[3].Outgoing.Clear();
        group.Settle();
        Assert.Equal(Dead, group[3].Core.Leader);

        group[3].Input(() => group[3].Core.PeerLost(Dead, _ => 0));
        group.Settle();
        Assert.True(group[2].Core.IsLeaderReady);
    }

    [Fact]
    public void A_split_vote_is_repeated_at_the_next_tick()
    {
        Group group = WithDeadLeader(5);
        group[4].Core.StaysBack = group[5].Core.StaysBack = true;

        // 2 and 3 miss each other's pre-votes. Then 4 votes for 2, and 5 for 3.
        group.Cut(message => message.Kind == MessageKind.PreVote && message.To.Value <= 3);
        for (int id = 2; id <= 5; id++)
            Notice(group[id]);
        group.Settle(flushes: _ => false);
        group[2].Flush();
        group[3].Flush();
        Assert.Equal(1, group[2].Outgoing.RemoveAll(packet => packet.Message.To.Value == 5));
        group.DeliverOnce();
        group[5].Receive(new Packet(
            group.Delivered.Last(message => message.From.Value == 2) with { To = new BrokerId(5) }, []));
        group.Settle();
        Assert.Equal((RaftRole.Candidate, RaftRole.Candidate), (group[2].Core.Role, group[3].Core.Role));

        group.Mend();
        group.Tick();
        Assert.True(group[2].Core.IsLeaderReady);
    }

    [Fact]
    public void Early_retries_end_after_an_election_timeout()
    {
        int election = RaftOptions.Default.ElectionTicks;
        Group group = WithDeadLeader(3);
        group[3].Core.GraceTicks = _ => 100 * election;
        Notice(group[2]);
        group.Tick(election);
        group.Delivered.Clear();
        group.Tick(election);
        Assert.InRange(group.Delivered.Count(message => message.Kind == MessageKind.PreVote), 0, 1);
    }

    private static Group WithDeadLeader(int voters)
    {
        var group = new Group(voters);
        group.Elect(Dead.Value).Crash();
        return group;
    }

    private static void Notice(Node node) => node.Input(() => node.Core.PeerGone(Dead));
}
