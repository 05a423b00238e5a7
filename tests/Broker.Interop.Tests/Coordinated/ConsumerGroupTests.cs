using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Confluent.Kafka;
using Xunit;

namespace Broker.Interop.Tests.Coordinated;

/// <summary>
/// A group of the newer protocol (KIP-848) of stock consumers: two share the work, one dies, the broker that
/// coordinates them is killed, one comes back, and what was committed is read by nobody again.
/// </summary>
public sealed class ConsumerGroupTests
{
    private const string Topic = "work";
    private const string Group = "workers";
    private const int Partitions = 4;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    [Theory]
    [InlineData(null)]
    [InlineData("range")]
    [Trait("Tier", "Full")]
    public async Task Members_come_and_go_and_the_coordinator_too_and_nothing_is_read_again(string? assignor)
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: Hurry);
        var producer = new ConfluentClient(cluster.Bootstrap);
        await producer.CreateTopicAsync(Topic, Partitions, 3, new Dictionary<string, string>());
        using var one = new ConfluentMember(cluster.Bootstrap, Group, Topic, assignor);
        using var two = new ConfluentMember(cluster.Bootstrap, Group, Topic, assignor);
        await UntilSharedAsync(one, two);
        await ProduceAsync(producer, 5);
        await UntilReadAsync(5, one, two);
        Assert.All(one.Read, record => Assert.Contains(record.Partition, one.Assigned));
        Assert.All(two.Read, record => Assert.Contains(record.Partition, two.Assigned));
        JsonNode told = JsonNode.Parse(await cluster.RunAsync("group", "describe", Group, "--format", "json"))!;
        Assert.Equal(("Stable", assignor ?? "uniform"), ((string)told["state"]!, (string)told["protocol"]!));
        Assert.Equal(2, told["members"]!.AsArray().Count);

        await two.KillAsync();
        await UntilSharedAsync(one);
        await ProduceAsync(producer, 5);
        await UntilReadAsync(10, one, two);

        BrokerProcess coordinator = cluster.Broker((int)told["coordinator"]!);
        await coordinator.KillAsync();
        await ProduceAsync(producer, 5);
        await UntilReadAsync(15, one, two);
        await UntilCommittedAsync(cluster.Bootstrap, 15);
        coordinator.Start();
        await cluster.WaitUntilReadyAsync();

        using var three = new ConfluentMember(cluster.Bootstrap, Group, Topic, assignor);
        await UntilSharedAsync(one, three);
        await ProduceAsync(producer, 1);
        await UntilReadAsync(16, one, two, three);
        Assert.All(three.Read, record => Assert.Equal(15, record.Offset));
    }

    /// <summary>Debian's librdkafka is too old for the newer protocol.</summary>
    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_group_moves_to_the_newer_protocol_and_back_while_an_older_client_reads_on()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: Hurry);
        var producer = new ConfluentClient(cluster.Bootstrap);
        await producer.CreateTopicAsync(Topic, Partitions, 3, new Dictionary<string, string>());
        using GroupMember older = StockClients.Join("python3-confluent-kafka", cluster.Bootstrap, Group, Topic);
        await UntilAsync("the older client to have all", () => older.Assigned.Count == Partitions);
        await ProduceAsync(producer, 2);
        await UntilAsync("it to read all", () => older.Read.Distinct().Count() == 2 * Partitions);

        using var newer = new ConfluentMember(cluster.Bootstrap, Group, Topic);
        await UntilAsync("both to share the work", () =>
            newer.Assigned.Count == Partitions / 2
            && older.Assigned.Concat(newer.Assigned).Order().SequenceEqual(Enumerable.Range(0, Partitions)));
        await ProduceAsync(producer, 2);
        await UntilAsync("both to read on", () =>
            older.Read.Concat(newer.Read).Distinct().Count() == 4 * Partitions && newer.Read.Count > 0);
        Assert.All(newer.Read, record => Assert.InRange(record.Offset, 2, 3));

        await newer.KillAsync();
        await UntilAsync("the older client to have all again", () => older.Assigned.Count == Partitions);
        await ProduceAsync(producer, 1);
        await UntilAsync("it to read all again", () =>
            older.Read.Concat(newer.Read).Distinct().Count() == 5 * Partitions);
        Assert.Contains("classic", await cluster.RunAsync("group", "list"), StringComparison.Ordinal);
    }

    private static Task UntilAsync(string what, Func<bool> holds) =>
        Deadline.UntilAsync(what, Limit, () => Task.FromResult(holds()));

    private static void Hurry(JsonObject configuration)
    {
        configuration["group.consumer.session.timeout.ms"] = 6000;
        configuration["group.consumer.heartbeat.interval.ms"] = 500;
    }

    /// <summary>Each has as much as the others, and none what another has.</summary>
    private static Task UntilSharedAsync(params ConfluentMember[] members) => Deadline.UntilAsync(
        $"{members.Length} members to share the work", Limit, () => Task.FromResult(
            members.All(member => member.Assigned.Count == Partitions / members.Length)
            && members.SelectMany(member => member.Assigned).Order().SequenceEqual(Enumerable.Range(0, Partitions))));

    private static Task ProduceAsync(ConfluentClient producer, int toEach) => producer.ProduceAsync(
        Topic,
        [
            .. from i in Enumerable.Range(0, toEach)
               from partition in Enumerable.Range(0, Partitions)
               select new ClientRecord(partition, $"{partition}", $"{i}", 1_700_000_000_000, ""),
        ],
        new ProduceSettings(-1, "none", true));

    private static Task UntilReadAsync(int ofEach, params ConfluentMember[] members) => Deadline.UntilAsync(
        $"{ofEach} records of each partition to be read",
        Limit,
        () => Task.FromResult(
            members.SelectMany(member => member.Read).Distinct().Count() == ofEach * Partitions));

    private static async Task UntilCommittedAsync(string bootstrap, int ofEach)
    {
        using IConsumer<Null, Null> reader = new ConsumerBuilder<Null, Null>(
            new ConsumerConfig { BootstrapServers = bootstrap, GroupId = Group }).Build();
        TopicPartition[] partitions = [.. Enumerable.Range(0, Partitions).Select(i => new TopicPartition(Topic, i))];
        await Deadline.UntilAsync("all that was read to be committed", Limit, () => Task.FromResult(
            reader.Committed(partitions, Limit).All(partition => partition.Offset == ofEach)));
    }
}
