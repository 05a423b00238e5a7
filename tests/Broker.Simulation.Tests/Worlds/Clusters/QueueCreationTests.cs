using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Services;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class QueueCreationTests
{
    private const string Name = "jobs";

    private static readonly BrokerId First = new(1);
    private static readonly CreateQueueRequest Request = new(Name, Partitions: 1, ReplicationFactor: 3);

    [Fact]
    public void A_repeated_creation_restores_a_deleted_share_group_and_keeps_its_configs()
    {
        using var world = new RoutedWorld();
        Create(world, First, Request);
        world.World.RunFor(TimeSpan.FromSeconds(2));
        var configs = world.World.Metadata.Image.ConfigsOfGroup(Name);

        foreach (var seat in world.World.Seats)
        {
            Assert.Null(world.Run(First, () => world.Open(First).UnsubscribeAsync(Name)));
            Assert.False(Create(world, seat.Id, Request));
            Assert.Null(world.Run(First, () => world.Open(First).FindSubscriptionAsync(Name)).Error);
        }

        Assert.Same(configs, world.World.Metadata.Image.ConfigsOfGroup(Name));
    }

    [Fact]
    public void A_repeated_creation_of_a_temporary_queue_waits_for_nothing()
    {
        using var world = new RoutedWorld();
        CreateQueueRequest request = Request with { IsTemporary = true };
        Assert.True(Create(world, First, request));
        world.World.RunFor(TimeSpan.FromSeconds(2));

        foreach (var seat in world.World.Seats)
        {
            Assert.True(world.Run(seat.Id, () => Task.FromResult(
                seat.Node!.Services!.Admin.RunAsync(Caller, QueueOperations.Create, request)
                    is { IsCompletedSuccessfully: true, Result.Created: false })));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(20)]
    public void A_repeated_creation_is_validated_and_succeeds_while_the_other_brokers_are_down(int seconds)
    {
        using var world = new RoutedWorld();
        Create(world, First, Request);
        foreach (var seat in world.World.Seats.Where(seat => seat.Id != First))
            seat.Kill();
        world.World.RunFor(TimeSpan.FromSeconds(seconds));

        Assert.False(Create(world, First, Request));
        foreach (string config in (string[])["share.delivery.count.limit", "retention.ms"])
        {
            CreateQueueRequest invalid = Request with { Configs = new Dictionary<string, string?> { [config] = "x" } };
            AdminException error = Assert.Throws<AdminException>(() => Create(world, First, invalid));
            Assert.Equal(ErrorCode.InvalidConfig, error.Code);
        }
    }

    [Theory]
    [InlineData(Name, false)]
    [InlineData(Name, true)]
    [InlineData($"{Name}.dlq", false)]
    [InlineData($"{Name}.dlq", true)]
    public void A_broker_with_stale_metadata_restores_a_topic_that_was_just_deleted(string topic, bool isCutOff)
    {
        using var world = new RoutedWorld();
        Create(world, First, Request);
        world.World.RunFor(TimeSpan.FromSeconds(2));
        BrokerId leader = world.World.Metadata.Leadership.Leader;
        BrokerId stale = world.World.Seats.First(seat => seat.Id != leader).Id;
        if (isCutOff)
            world.World.Metadata.CutOff(stale);
        else
            world.World.Metadata.Slow(stale);

        TopicService topics = world.World.Seat(leader).Node!.Services!.TopicService;
        world.Run(leader, () => topics.DeleteAsync(Caller, [new TopicRef(topic, TopicId.Empty)]));
        Assert.Null(world.World.Metadata.Image.FindTopic(topic));
        Task<CreateQueueResponse> creation = world.Start(stale, QueueOperations.Create, Request);
        world.World.Metadata.Mend();

        Assert.Equal(topic == Name, world.Finish(creation).Created);
        Assert.NotNull(world.World.Metadata.Image.FindTopic(topic));
    }

    [Fact]
    public void A_creation_waits_for_the_outcome_of_a_deletion()
    {
        using var world = new RoutedWorld();
        Create(world, First, Request);
        Task<DeleteQueueResponse> deletion = world.Start(First, QueueOperations.Delete, new(Name));
        world.Until(() => !world.World.Seat(First).Cluster!.Image.QueueDeletions.IsEmpty);

        Assert.True(Create(world, First, Request));
        Assert.True(world.Finish(deletion).WasQueue);
        Assert.NotNull(world.World.Metadata.Image.FindTopic(Name));
    }

    [Fact]
    public void Concurrent_creations_share_metadata_entries()
    {
        const int Queues = 30;
        using var world = new RoutedWorld();
        Create(world, First, Request);
        int entries = 0;
        world.World.Metadata.Committed += (entry, _) => entries += entry.Records.OfType<TopicCreated>().Any() ? 1 : 0;

        Task<CreateQueueResponse>[] creations = [.. Enumerable.Range(0, Queues)
            .Select(i => world.Start(new(1 + (i % 3)), QueueOperations.Create, Request with { Name = $"q{i}" }))];

        Assert.All(creations, creation => Assert.True(world.Finish(creation).Created));
        Assert.InRange(entries, 1, Queues / 2);
    }

    // The directory of a new replica is flushed with the next write of its disk loop.
    [Fact]
    public void A_topic_can_be_deleted_before_its_replica_has_written()
    {
        using var world = new RoutedWorld(brokers: 4);
        world.World.Seat(new(4)).Kill();
        TopicService topics = world.World.Seat(First).Node!.Services!.TopicService;
        var leaderless = new TopicWish("unused", default, -1, -1, [new(0, [First, new(4)])], []);
        var hurried = Caller with { Timeout = TimeSpan.FromSeconds(2) };
        var results = world.Run(First, () => topics.CreateAsync(hurried, [leaderless], validateOnly: false));
        Assert.Equal(ErrorCode.RequestTimedOut, results[0].Code);

        world.Run(First, () => topics.DeleteAsync(Caller, [new TopicRef("unused", TopicId.Empty)]));
        world.World.RunFor(TimeSpan.FromSeconds(1));
        Create(world, First, Request with { Partitions = 16 });

        Assert.True(world.World.Seat(First).IsReady);
        Assert.Null(world.World.Findings.First);
    }

    private static bool Create(RoutedWorld world, BrokerId broker, CreateQueueRequest request) =>
        world.Finish(world.Start(broker, QueueOperations.Create, request)).Created;
}
