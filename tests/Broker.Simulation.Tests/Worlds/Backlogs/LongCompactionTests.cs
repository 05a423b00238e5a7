using Xunit;

namespace Broker.Simulation.Tests.Worlds.Backlogs;

/// <summary>Full disks on which a pass over an ordinary topic takes minutes, and frees nothing.</summary>
public sealed class LongCompactionTests
{
    /// <summary>Mapping the topic's keys takes 50 seconds. The commits together exceed the reserve.</summary>
    [Theory]
    [InlineData(5, 1)]
    [InlineData(60, 100)]
    public void Commits_continue_while_keys_are_mapped_or_segments_rewritten(int secondsIntoPass, int pauseMs)
    {
        using var cluster = new BacklogScenario(3, "log.cleaner.io.max.bytes.per.second=262144") { HasKeys = true };
        cluster.Produce(300);
        cluster.Fill(cluster.Seats);
        cluster.FindCoordinator("group");
        cluster.EnableCompaction();
        cluster.World.RunFor(TimeSpan.FromSeconds(secondsIntoPass));

        for (int offset = 1; offset <= 600; offset++)
        {
            Assert.True(cluster.TryCommit("group", offset, TimeSpan.FromSeconds(35)), $"commit {offset} failed");
            cluster.World.RunFor(TimeSpan.FromMilliseconds(pauseMs));
        }

        Assert.Equal(600, cluster.CommittedOffset("group"));
        Assert.False(cluster.TryProduce(TimeSpan.FromSeconds(3)));
    }
}
