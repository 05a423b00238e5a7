using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Routing;
using Broker.Simulation.Worlds.Clusters;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Tiers;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>The store loses and corrupts objects, in simulated time.</summary>
[Trait("Tier", "Full")]
public sealed class BackupScrubTests
{
    private static readonly BackupOptions Backup = new()
    {
        Interval = TimeSpan.FromSeconds(2),
        RetainedPoints = 30,
        VerifyInterval = TimeSpan.FromSeconds(1),
    };

    [Fact]
    public void What_the_disks_have_is_uploaded_again_and_health_reports_the_older_points() => Searches.Run(2, seed =>
    {
        using var world = new RoutedWorld(seed, isTiered: true, backup: Backup);
        (SimulatedBucket bucket, var checker) = (world.World.Bucket!, new HealthyIsRestorable(world.World));
        Destination topic = world.Create("events", partitions: 3, isQueue: seed % 2 == 0, localMs: 3_600_000);
        foreach (string prefix in (string[])["topics/", "backup/"])
        {
            Fill(world, topic, 240);
            foreach (string key in bucket.Objects.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)))
            {
                if (world.World.Queue.Chance(0.3))
                    bucket.Corrupt(key);
            }

            Assert.True(prefix != "topics/" || checker.Check() is not null);
            world.World.RunFor(TimeSpan.FromSeconds(24));
            Assert.Empty(checker.ProblemsOf(checker.Points[^1]));
            Assert.Null(checker.Check());
        }

        world.World.RunFor(TimeSpan.FromSeconds(35));
        Assert.Empty(checker.Warnings);
        Assert.Null(checker.Check());
    });

    [Fact]
    public void An_only_copy_is_reported_across_a_failover_until_it_is_back()
    {
        using var world = new RoutedWorld(
            isTiered: true, backup: Backup with { VerifyInterval = TimeSpan.FromSeconds(40) });
        (SimulatedBucket bucket, var checker) = (world.World.Bucket!, new HealthyIsRestorable(world.World));
        Fill(world, world.Create("events", isQueue: false), 40);
        byte[] oldest =
            bucket.Objects.Find(bucket.Objects.Keys.First(key => key.EndsWith(".log", StringComparison.Ordinal)))!;
        oldest[100] ^= 1;
        Assert.NotNull(checker.Check());
        world.Until(() => checker.Warnings.Contains("backup_incomplete"));

        // The next pass is not due yet, so the new leader knows this from the stored state.
        world.World.RunFor(TimeSpan.FromSeconds(5));
        BrokerId former = world.World.MetadataLeader;
        world.World.Seat(former).Stop();
        world.World.RunFor(TimeSpan.FromSeconds(12));
        Assert.NotEqual(former, world.World.MetadataLeader);
        Assert.Equal(["backup_incomplete"], checker.Warnings);

        oldest[100] ^= 1;
        world.Until(() => checker.Warnings.Length == 0);
        Assert.Null(checker.Check());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1 << 20)]
    public void Listings_find_vanished_points_and_overwritten_objects_between_passes(int rate)
    {
        BackupOptions rare =
            Backup with { VerifyInterval = TimeSpan.FromDays(7), VerifyBytesPerSecond = rate, RetainedPoints = 200 };
        using var world = new RoutedWorld(isTiered: true, backup: rare);
        (MemoryBucket objects, var checker) = (world.World.Bucket!.Objects, new HealthyIsRestorable(world.World));
        Fill(world, world.Create("events", isQueue: false), 40);
        world.World.RunFor(TimeSpan.FromSeconds(20));
        string point = BackupArchive.KeyOf(3);
        AssertReported("backup_history_incomplete", point, vanishes: true);
        AssertReported("backup_history_incomplete", point);
        AssertReported("backup_incomplete", objects.Keys.First(key => key.EndsWith(".log", StringComparison.Ordinal)));
        AssertReported("backup_history_incomplete", LatestOf(world).Objects.First().Key);

        void AssertReported(string warning, string key, bool vanishes = false)
        {
            byte[] intact = objects.Find(key)!;
            objects.Set(key, new byte[intact.Length]);
            if (vanishes)
                objects.Remove(key);
            world.Until(() => checker.Warnings.Contains(warning));
            objects.Set(key, intact);
            world.World.RunFor(TimeSpan.FromSeconds(15));
            Assert.Empty(checker.Warnings);
        }
    }

    [Fact]
    public void An_object_whose_records_only_a_follower_has_is_uploaded_again()
    {
        using var world = new RoutedWorld(isTiered: true, backup: Backup);
        (SimulatedBucket bucket, var checker) = (world.World.Bucket!, new HealthyIsRestorable(world.World));
        Destination topic = world.Create("events", isQueue: false, localMs: 15_000);
        Fill(world, topic, 40);
        (BrokerId holder, BrokerId other) = world.FollowersOf(topic);
        world.World.Seat(holder).Stop();
        world.Until(() => new[] { world.LeaderOf(topic), other }
            .All(each => bucket.LocalStartOf(each, new(topic.Id, 0))?.Value > 20));
        bucket.Objects.Remove(bucket.Objects.Keys.First(key => key.EndsWith(".log", StringComparison.Ordinal)));
        world.Until(() => checker.Warnings.Contains("backup_incomplete"));

        world.World.Seat(holder).Start();
        world.World.RunFor(TimeSpan.FromSeconds(20));
        Assert.Empty(checker.ProblemsOf(checker.Points[^1]));
    }

    [Fact]
    public void A_partition_without_a_leader_is_carried_past_a_corrupt_point()
    {
        using var world = new RoutedWorld(isTiered: true, backup: Backup);
        var checker = new HealthyIsRestorable(world.World);
        Destination topic = world.Create("lonely", isQueue: false, replicas: 1);
        Fill(world, topic, 10);
        world.World.Seat(world.LeaderOf(topic)).Stop();
        world.World.RunFor(TimeSpan.FromSeconds(3));
        long corrupt = checker.Points[^1];
        world.World.Bucket!.Objects.Find(BackupArchive.KeyOf(corrupt))![20] ^= 1;

        world.World.RunFor(TimeSpan.FromSeconds(50));
        Assert.DoesNotContain(corrupt, checker.Points);
        Assert.Equal(10, LatestOf(world).Partitions[new(topic.Id, 0)].EndOffset.Value);
        Assert.Empty(checker.ProblemsOf(checker.Points[^1]));
    }

    internal static void Fill(RoutedWorld world, Destination topic, int records)
    {
        BrokerId entry = world.World.Seats[0].Id;
        for (int i = 0; i < records; i++)
        {
            OutgoingRecord[] record = RoutedWorld.Records($"<{i}>".PadRight(1000, '.'));
            Assert.Null(world.Run(entry, () => world.Open(entry).ProduceAsync(topic, record))[0].Error);
        }

        world.World.RunFor(TimeSpan.FromSeconds(5));
    }

    private static BackupPoint LatestOf(RoutedWorld world) =>
        world.Finish(new BackupArchive(new MemoryStore(world.World.Bucket!.Objects)).ReadPointAsync(null, default));
}
