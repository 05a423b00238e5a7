using Xunit;

namespace Broker.MetadataQuorum.Tests;

[Trait("Tier", "Default")]
public sealed class BrokenLinkTests
{
    [Fact]
    public async Task Distant_voters_that_connect_slowly_elect_a_lasting_leader_and_its_successor()
    {
        await using var quorum = new FaultyQuorum(3);
        quorum.Network.RoundTrip = TimeSpan.FromMilliseconds(150);
        quorum.Network.Setup = TimeSpan.FromSeconds(2);
        int leader = await quorum.StartAsync();
        await quorum.UntilAtRestAsync(1, 2, 3);

        quorum.Sever(leader, quorum.Except(leader));

        await quorum.UntilAtRestAsync(quorum.Except(leader));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_leader_keeps_its_term_when_only_its_distant_follower_remains()
    {
        await using var quorum = new FaultyQuorum(3);
        (quorum.Network.RoundTrip, quorum.Network.Distant) = (TimeSpan.FromMilliseconds(150), 3);
        await quorum.StartAsync();
        await quorum.UntilAtRestAsync(1, 2, 3);
        while (await quorum.LeaderAsync() == 3)
        {
            quorum[3].Crash();
            await quorum.UntilAtRestAsync(1, 2);
            await quorum.RestartAsync(3);
            await quorum.UntilAtRestAsync(1, 2, 3);
        }

        FaultyBroker leader = quorum[await quorum.LeaderAsync()];
        long term = leader.Leadership.Term;
        quorum[quorum.Except(await quorum.LeaderAsync(), 3)[0]].Crash();

        await quorum.CommitAsync();
        Assert.Equal(term, leader.Leadership.Term);
    }

    [Fact]
    public async Task Brokers_that_cannot_hear_the_leader_fetch_from_each_other()
    {
        await using var quorum = new FaultyQuorum(3);
        quorum.Network.Relays = false;
        await quorum.StartAsync(observers: 2);
        await quorum.RegisterAsync(4);
        int leader = await quorum.LeaderAsync();
        int voter = quorum.Except(leader)[0];

        quorum.Sever(voter, leader);
        quorum.Sever(4, quorum.Except(voter, 4, 5));
        quorum.Sever(5, quorum.Except(4, 5));

        await quorum.CommitAsync();
        await quorum.UntilCaughtUpAsync(voter, 4, 5);
        await quorum.UntilAtRestAsync(1, 2, 3, 4, 5);
    }

    [Fact]
    public async Task A_leader_that_no_broker_can_dial_is_replaced_and_follows_its_successor()
    {
        await using var quorum = new FaultyQuorum(3);
        int leader = await quorum.StartAsync();

        foreach (int other in quorum.Except(leader))
            quorum.Network.Cut(other, leader);

        await quorum.BarrierAsync(quorum.Except(leader)[0]);
        await quorum.UntilAtRestAsync(1, 2, 3);
        Assert.False(quorum[leader].Leads);
    }

    [Fact]
    public async Task A_voter_with_a_higher_term_and_one_with_a_longer_log_elect_a_leader()
    {
        await using var quorum = new FaultyQuorum(3);
        int lagging = quorum.Except(await quorum.StartAsync())[0];
        await quorum[lagging].DisposeAsync();
        await quorum.CommitAsync();
        FaultyBroker leader = quorum[await quorum.LeaderAsync()];
        long term = leader.Leadership.Term;
        leader.Crash();

        // Campaigns whose vote requests were lost leave such a term behind.
        await File.WriteAllBytesAsync(
            Path.Combine(quorum.DirectoryOf(lagging), TermAndVote.FileName),
            new TermAndVote(term + 5, null).Encode(),
            TestContext.Current.CancellationToken);
        await quorum.RestartAsync(lagging);

        await quorum.CommitAsync();
    }
}
