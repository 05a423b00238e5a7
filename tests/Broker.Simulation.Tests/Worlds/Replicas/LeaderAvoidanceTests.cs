using Broker.Model;
using Broker.Simulation.Worlds.Replicas;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Replicas;

public sealed class LeaderAvoidanceTests
{
    [Fact]
    public void Demoted_brokers_elect_a_leader_if_no_other_broker_is_left()
    {
        using var scenario = new Scenario(seed: 1);
        scenario.Store(5);
        ReplicaSeat leader = scenario.Leader!;
        HashSet<BrokerId> demoted = [.. scenario.Followers.Select(seat => seat.Id)];
        foreach (ReplicaSeat seat in scenario.Seats)
            seat.Host!.AvoidLeaders(demoted);

        leader.Kill();

        scenario.Until(() => scenario.Leader is { } next && next != leader, TimeSpan.FromSeconds(60));
        scenario.Store(5);
    }

    [Fact]
    public void Followers_replace_a_demoted_leader_that_they_still_hear()
    {
        using var scenario = new Scenario(seed: 1);
        scenario.Store(5);
        ReplicaSeat leader = scenario.Leader!;

        // The leader itself does nothing, as if its leadership transfer waited behind a backlog.
        foreach (ReplicaSeat follower in scenario.Followers)
        {
            follower.Host!.AvoidLeaders(new HashSet<BrokerId> { leader.Id });
            follower.Host.ReplaceLeaders(new HashSet<BrokerId> { leader.Id });
        }

        scenario.Until(() => scenario.Leader is { } next && next != leader);
        scenario.Store(5);
    }
}
