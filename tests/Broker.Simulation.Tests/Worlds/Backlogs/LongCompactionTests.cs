using Xunit;

namespace Broker.Simulation.Tests.Worlds.Backlogs;

/// <summary>Full disks on which a pass over an ordinary topic takes minutes, and frees nothing.</summary>
public sealed class LongCompactionTests
{
    /// <summary>Mapping the topic's keys takes 50 seconds. The commits together exceed the reserve.</summary>
    [Theory]
    [InlineData(5)]
    [InlineData(60)]
    public void Commits_continue_while_the_pass_maps_keys_or_rewrites_segments(int secondsIntoPass)
    {
        using var cluster = new BacklogScenario(3, "log.cleaner.io.max.bytes.per.second=262144") { HasKeys = true };
        cluster.Produce(300);
        cluster.Fill(cluster.Seats);
        cluster.FindCoordinator("group");
        cluster.EnableCompaction();
        cluster.World.RunFor(TimeSpan.FromSeconds(secondsIntoPass));

        for (int offset = 1; offset <= 600; offset++)
            Assert.True(cluster.TryCommit("group", offset, TimeSpan.FromSeconds(35)), $"commit {offset} failed");

        Assert.Equal(600, cluster.CommittedOffset("group"));
        Assert.False(cluster.TryProduce(TimeSpan.FromSeconds(3)));
    }
}
