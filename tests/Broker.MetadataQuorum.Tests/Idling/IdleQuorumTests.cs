using Broker.Metadata;
using Broker.Model;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

/// <summary>
/// Each fault meets a quorum whose leader skips its rounds. DotNext's own timer is stopped for longer than any wait
/// here, so only the brokers' heartbeats can start an election.
/// </summary>
[Trait("Tier", "Default")]
public sealed class IdleQuorumTests
{
    [Fact]
    public async Task An_idle_quorum_makes_no_calls_and_becomes_idle_again_after_a_commit()
    {
        await using FaultyQuorum quorum = await IdleAsync();
        MetadataLeadership leadership = quorum.Leader!.Leadership;

        await UntilNoCallsAsync(quorum);
        await quorum.CommitAsync();
        await quorum.UntilCaughtUpAsync(1, 2, 3);
        await UntilIdleAsync(quorum);

        await quorum.UntilAsync(() => quorum.Brokers.All(broker => broker.Leadership == leadership));
    }

    [Fact]
    public async Task A_silent_leader_is_replaced_and_steps_down()
    {
        await using FaultyQuorum quorum = await IdleAsync();
        int leader = await quorum.LeaderAsync();

        quorum.Sever(leader, quorum.Except(leader));

        await quorum.UntilAsync(() => !quorum[leader].Leads && quorum.Leader is not null);
        quorum.Network.HealAll();
        await quorum.CommitAsync();
        await UntilIdleAsync(quorum);
    }

    [Fact]
    public async Task A_leader_that_is_not_heard_is_replaced_although_it_hears_the_others()
    {
        await using FaultyQuorum quorum = await IdleAsync();
        int leader = await quorum.LeaderAsync();

        foreach (int other in quorum.Except(leader))
            quorum.Network.Cut(leader, other);

        await quorum.UntilAsync(() => !quorum[leader].Leads && quorum.Leader is not null);
    }

    [Fact]
    public async Task A_leader_without_broker_heartbeats_resumes_its_rounds()
    {
        await using FaultyQuorum quorum = await IdleAsync();
        FaultyBroker leader = quorum.Leader!;
        MetadataLeadership leadership = leader.Leadership;

        quorum.Network.WithholdsHeartbeats = leader.Id;

        await quorum.UntilAsync(() => !leader.Quorum!.SkipsRounds);
        await Task.Delay(3 * Timeout, TestContext.Current.CancellationToken);
        await quorum.UntilAsync(() => quorum.Brokers.All(broker => broker.Leadership == leadership));
    }

    [Fact]
    public async Task A_suspended_leader_is_replaced_although_its_broker_sends_heartbeats()
    {
        await using FaultyQuorum quorum = await IdleAsync();
        FaultyBroker leader = quorum.Leader!;

        leader.Quorum!.AvoidLeaders(new HashSet<BrokerId> { new(leader.Id) });

        await quorum.UntilAsync(() => quorum.Leader is { } next && next != leader);
    }

    private static TimeSpan Timeout => TimeSpan.FromMilliseconds(1000);

    private static async Task<FaultyQuorum> IdleAsync()
    {
        var quorum = new FaultyQuorum(3)
        {
            Tune = options => options with
            {
                ShortestElectionTimeout = Timeout,
                LongestElectionTimeout = 2 * Timeout,
                SuspendedTimeouts = 1000,
            },
        };
        await quorum.StartAsync();
        await UntilIdleAsync(quorum);
        return quorum;
    }

    private static Task UntilIdleAsync(FaultyQuorum quorum) =>
        quorum.UntilAsync(() => quorum.Leader?.Quorum is { SkipsRounds: true });

    // Outlasts the followers' election timeouts, and several surveys.
    private static async Task UntilNoCallsAsync(FaultyQuorum quorum)
    {
        for (int attempt = 0; attempt < 10; attempt++)
        {
            int before = quorum.Brokers.Sum(broker => broker.Channel.Calls);
            await Task.Delay(3 * Timeout, TestContext.Current.CancellationToken);
            if (quorum.Brokers.Sum(broker => broker.Channel.Calls) == before)
                return;
        }

        Assert.Fail("The voters keep calling each other.");
    }
}
