using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Restoring;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Channels;
using Broker.Simulation.Worlds.Clusters;
using Tiers;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>A restore is held up halfway by a missing object, and its leaders are killed there.</summary>
public sealed class TopicRestoreTests
{
    [Fact]
    public void Dead_letters_wait_until_their_topic_is_restored()
    {
        using var world = new RoutedWorld(isTiered: true, backup: new() { Interval = TimeSpan.FromSeconds(2) });
        (ClusterWorld cluster, BrokerId entry) = (world.World, world.World.Seats[0].Id);
        (Destination letters, Destination queue) = (world.Create("jobs.dlq", isQueue: false), world.Create("jobs"));
        world.Produce(entry, letters, "old");
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var topics = cluster.Seat(entry).Node!.Services!.TopicService;
        world.Run(entry, () => topics.DeleteAsync(Caller, [new(letters.Name, default)]));
        world.Produce(entry, queue, "new");
        ICallerSession worker = world.Open(entry);
        FetchResult job = world.Run(entry, () => worker.ReceiveAsync(queue, "jobs", new(1, Caller.Timeout), default));

        world.Start(entry, RestoreOperations.Start, new TopicRestoreRequest(letters.Name));
        world.Until(() => !cluster.Metadata.Image.TopicRestores.IsEmpty);
        cluster.Bucket!.ChangeFaults(faults => faults.IsDown = true);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        world.Run(entry, () => worker.SettleAsync("jobs", Receipts(job), Settlement.Reject));
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.NotEmpty(cluster.Metadata.Image.TopicRestores);
        cluster.Bucket.Heal();
        world.Until(() => cluster.Metadata.Image.TopicRestores.IsEmpty);
        cluster.RunFor(TimeSpan.FromSeconds(30));

        letters = world.Run(entry, async () => await worker.ResolveAsync(letters.Name, AclOperation.Read)).Value!;
        Assert.Equal(["old", "new"], world.ReadAll(entry, letters).Select(ValueOf));
    }

    [Theory]
    [InlineData("q")]
    [InlineData("copy")]
    public void A_restored_queue_keeps_the_delivery_limit_of_a_deleted_policy(string name)
    {
        using var world = new RoutedWorld(isTiered: true, backup: new() { Interval = TimeSpan.FromSeconds(2) });
        ChannelClient client = new(world, 0);
        client.Declare("q", isDurable: true, ("x-queue-type", "quorum"));
        client.SetPolicy("^q$", "'delivery-limit': 500");
        world.World.RunFor(TimeSpan.FromSeconds(8));
        client.Run(() => client.Connection.DeleteQueueAsync("q", false, false));
        client.SetPolicy("^q$", null);

        world.Finish(world.Start(client.Id, RestoreOperations.Start, new TopicRestoreRequest("q") { NewName = name }));

        Assert.Equal(501, client.Find(name)!.Settings.MaxDeliveries);
    }

    [Fact]
    public void A_restore_serves_no_client_keeps_its_point_and_survives_a_failover() => Searches.Run(1, seed =>
    {
        using var world = new RoutedWorld(
            seed, isTiered: true, backup: new() { Interval = TimeSpan.FromSeconds(2), RetainedPoints = 4 });
        (ClusterWorld cluster, SimulatedBucket bucket) = (world.World, world.World.Bucket!);
        Destination original = world.Create("events", isQueue: false);
        BackupScrubTests.Fill(world, original, 120);
        BrokerId entry = cluster.Seats[0].Id;
        var written = Read(original);
        string[] keys = [.. bucket.KeysWith("<60>"u8.ToArray())];
        byte[][] objects = [.. keys.Select(key => bucket.Objects.Find(key)!)];
        Array.ForEach(keys, key => bucket.Objects.Remove(key));

        var services = cluster.Seat(entry).Node!.Services!;
        world.Run(entry, () => services.TopicService.DeleteAsync(Caller, [new("events", default)]));
        world.Run(entry, () => services.Admin.RunAsync(Caller, RestoreOperations.Start, new("events")));
        Destination restored =
            world.Run(entry, async () => await world.Open(entry).ResolveAsync("events", AclOperation.Describe)).Value!;
        Assert.NotNull(world.Run(entry, () => world.Open(entry).ProduceAsync(restored, Records("x")))[0].Error);
        Assert.NotNull(world.Run(entry, () => world.Open(entry).FindOffsetsAsync(restored, -1)).Error);
        world.Until(() => bucket.HealthOf(cluster.MetadataLeader).Any(each => each.Kind == "topic_restore_stuck"));
        TopicRestoreStatus status = Assert.Single(
            world.Run(entry, () => services.Admin.RunAsync(Caller, RestoreOperations.List, new())).Restores);
        Assert.InRange(status.RemainingOffsets, 60, 119);
        Assert.Contains("no such object", status.Problem);

        BrokerId killed = seed % 2 == 1 ? world.LeaderOf(restored) : cluster.MetadataLeader;
        cluster.Seat(killed).Kill();
        foreach ((string key, byte[] bytes) in keys.Zip(objects))
            bucket.Objects.Set(key, bytes);
        world.Until(() => cluster.Metadata.Image.TopicRestores.IsEmpty);
        entry = cluster.Seats.First(seat => seat.Id != killed).Id;
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(written, Read(restored));

        (long, long, string)[] Read(Destination topic) =>
            [.. world.ReadAll(entry, topic).Select(each => (each.Offset, each.Timestamp, ValueOf(each)))];
    });
}
