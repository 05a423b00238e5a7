using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Broker.Tiering.Verifying;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Full")]
public sealed class BackupTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_latest_points_are_intact_after_faults_of_brokers_and_the_store(int seed)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var world = new ClusterWorld(seed, WorldOptions.Tiering);
        world.Bucket!.HasBackups = true;

        Assert.Null(world.Run());

        var archive = new BackupArchive(new MemoryStore(world.Bucket.Objects));
        long latest = await archive.LatestNumberAsync(token);
        Assert.InRange(latest, 4, long.MaxValue);
        for (long number = latest - 2; number <= latest; number++)
        {
            BackupPoint point = await archive.ReadPointAsync(number, token);
            BackupReport report = await new BackupVerifier(archive, isQuick: false).VerifyAsync(point, token);
            Assert.Empty(report.Problems);
            Assert.NotEqual(0, report.Objects);
        }
    }
}
