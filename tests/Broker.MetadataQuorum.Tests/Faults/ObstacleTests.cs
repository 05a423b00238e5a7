using Xunit;

namespace Broker.MetadataQuorum.Tests;

[Trait("Tier", "Default")]
public sealed class ObstacleTests
{
    [Fact]
    public async Task A_broker_without_a_leader_names_the_cause()
    {
        await using var quorum = new FaultyQuorum(3);
        await quorum.StartAsync(observers: 1);

        // Calls still go through the observer.
        quorum[3].Crash();
        quorum.Sever(1, 2);
        await quorum.UntilAsync(() => quorum[1].Quorum!.Obstacle
            == "broker 2 can be called, but not connected to directly; broker 3 cannot be reached: "
            + "waiting for a majority of the metadata voters");
        await quorum.UntilAsync(() => $"{quorum.History}".Contains("1: No metadata leader: broker 2 can be called"));
        Assert.Matches(@"No metadata leader: .*\. Broker 2: no response.*\. Broker 3: conn", $"{quorum.History}");

        quorum[2].Crash();
        await quorum.UntilAsync(() => quorum[4].Quorum!.Obstacle
            == "brokers 2, 3 cannot be reached: waiting for a majority of the metadata voters");

        await quorum.RestartAsync(3);
        await quorum.UntilAsync(() => quorum[4].Leadership.Leader.Value > 0 && quorum[4].Quorum!.Obstacle is null);
    }
}
