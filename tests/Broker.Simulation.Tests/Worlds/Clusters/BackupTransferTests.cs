using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Routing;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class BackupTransferTests
{
    /// <summary>Its brokers transfer 97 leaderships a second.</summary>
    private const int Seed = 28;

    [Fact]
    public async Task Complete_points_are_written_while_leaders_return_to_a_restarted_broker()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var backup = new BackupOptions { Interval = TimeSpan.FromSeconds(1), RetainedPoints = 1000 };
        using var world = new RoutedWorld(Seed, isTiered: true, backup: backup);
        Destination topic = world.Create("orders", partitions: 900, isQueue: false);
        var archive = new BackupArchive(new MemoryStore(world.World.Bucket!.Objects));
        BrokerId victim = world.World.Seats.First(seat => seat.Id != world.World.Metadata.Leadership.Leader).Id;
        world.World.Seat(victim).Kill();
        world.Until(() => Led() == 0);
        world.World.Seat(victim).Start();
        world.Until(() => Led() >= 10);

        long first = await archive.LatestNumberAsync(token) + 1;
        world.Until(() => Led() >= 290);

        List<BackupPoint> points = [];
        for (long number = first; number <= await archive.LatestNumberAsync(token); number++)
            points.Add(await archive.ReadPointAsync(number, token));
        Assert.InRange(points.Count, 4, 100);
        Assert.All(points, point => Assert.True(point.IsComplete));

        // Points are cut every half interval, and a failed attempt would leave a gap.
        Assert.True(points.Zip(points.Skip(1), (one, next) => next.Time - one.Time).Max() < backup.Interval);

        int Led() => Image().FindTopic(topic.Id)!.Partitions.Count(partition => partition.Leader == victim);

        ClusterImage Image() => world.World.Seats.First(seat => seat.Id != victim).Cluster!.Image;
    }
}
