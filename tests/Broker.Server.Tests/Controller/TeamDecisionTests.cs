using System.Buffers;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class TeamDecisionTests
{
    private static readonly TopicDefaults Defaults = new(1, 1, 100);
    private static readonly HashSet<BrokerId> NoBrokers = [];

    private readonly Random _random = new(1);
    private ClusterImage _image = new FakeCluster().Image;

    [Fact]
    public void Nested_limits_count_existing_topics_and_earlier_ones_of_the_request()
    {
        Create(Spec("red.old", 2));
        Set(new("red.", MaxPartitions: 6));
        Set(new("red.eu.", MaxPartitions: 2));

        Assert.Collection(
            Create(Spec("red.eu.a", 2), Spec("red.eu.b"), Spec("red.c", 3), Spec("red.d", 2), Spec("redder", 9)),
            Assert.Null,
            refusal => Assert.Contains("team 'red.eu.' from 2 to 3", refusal),
            refusal => Assert.Contains("team 'red.' from 4 to 7", refusal),
            Assert.Null,
            Assert.Null);
    }

    [Fact]
    public void Limits_and_counts_survive_a_snapshot_and_follow_growth_and_deletion()
    {
        var team = new Team("red.", 3, 1L << 40, null, AllowRestore: true);
        Set(team);
        Create(Spec("red.a"), Spec("red.b"));
        ulong hash = ImageHash.Of(_image);
        _image = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(_image)));
        Assert.Equal((team, hash), (_image.Teams["red."], ImageHash.Of(_image)));

        Assert.Null(Grow("red.a", 2));
        Assert.Contains("from 3 to 4", Grow("red.a", 3));
        Apply(TopicPlanner.Delete(_image, "red.b"));
        Assert.Null(Grow("red.a", 3));
        Apply(TeamPlanner.Remove(_image, "red."));
        Assert.Null(Grow("red.a", 4));
        Set(team);
        Assert.Contains("from 4 to 5", Grow("red.a", 5));
    }

    [Fact]
    public void A_retry_an_internal_topic_and_pending_dead_letters_pass_a_full_team()
    {
        TopicWish first = Spec("_a");
        Set(new("_", MaxPartitions: 1));
        Create(first);

        TopicWish letters = Spec("_a.dlq") with { Purpose = TopicPurpose.PendingDeadLetters };
        Assert.All(Create(first, Spec(InternalTopics.ConsumerOffsets), letters), Assert.Null);
    }

    [Fact]
    public void The_minimum_replication_factor_raises_the_default_and_refuses_fewer_replicas()
    {
        Create(Spec("red.old"));
        Set(new("red.", MinReplicationFactor: 3));
        Set(new("red.n", MinReplicationFactor: 1));

        Create(Spec("red.new"));
        Assert.Equal(3, _image.Topics["red.new"].Partitions[0].Replicas.Length);
        TopicWish assigned = Spec("red.b", -1) with { Assignments = [new(0, [new(1)])] };
        Assert.All(
            [.. Create(Spec("red.a") with { ReplicationFactor = 2 }, assigned), Grow("red.old", 2), Move("red.new")],
            refusal => Assert.Contains("minimum replication factor of 3", refusal));
        Assert.Null(Move("red.old"));

        string? Move(string topic) =>
            ReassignmentPlanner.Reassign(_image, new(topic, 0, [new(2)]), Defaults, out _)?.Message;
    }

    [Fact]
    public void Invalid_teams_are_refused_with_the_cause()
    {
        Assert.All(["", "red.*", "a b"], prefix => Assert.Contains("without a wildcard", Set(new(prefix))));
        Assert.Contains("negative", Set(new("a", MaxPartitions: -1)));
        Assert.Contains("negative", Set(new("a", MaxBytes: -1)));
        Assert.Contains("at least 1", Set(new("a", MinReplicationFactor: 0)));
        Assert.Contains("add brokers", Set(new("a", MinReplicationFactor: 4)));
        for (int i = 0; i < TeamPlanner.MaxTeams; i++)
            Assert.Null(Set(new($"t{i}")));
        Assert.Contains("at most", Set(new("a")));
        Assert.Null(Set(new("t0", MaxBytes: 1)));
    }

    private TopicWish Spec(string name, int partitions = 1) => new(name, TopicId.New(_random), partitions, -1, [], []);

    private string? Set(Team team) => Apply(TeamPlanner.Set(_image, team));

    private string? Grow(string topic, int total) =>
        Apply(TopicPlanner.AddPartitions(_image, topic, total, [], Defaults, NoBrokers));

    private string? Apply(Plan plan)
    {
        _image = _image.Apply(plan.Records, _image.Index + 1);
        return plan.Refusal?.Message;
    }

    private string?[] Create(params TopicWish[] topics)
    {
        Decision decision = TopicDecisions.Create(
            _image, new([.. topics], ValidateOnly: false), Defaults, NoBrokers, new MetadataBudget(new()));
        _image = _image.Apply(decision.Records, _image.Index + 1);
        return [.. decision.Reply.Topics.Select(topic => topic.Refusal?.Message)];
    }
}
