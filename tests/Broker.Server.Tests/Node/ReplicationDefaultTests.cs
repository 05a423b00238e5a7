using Broker.Client;
using Broker.Client.Health;
using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Tests.Network;
using Broker.Testing;
using Xunit;
using static Broker.Server.Tests.Node.NodeCluster;

namespace Broker.Server.Tests.Node;

[Trait("Tier", "Default")]
public sealed class ReplicationDefaultTests
{
    private const string Factor = "default.replication.factor";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void A_configured_or_assigned_factor_wins_even_if_it_is_one()
    {
        TopicOptions unset = TestOptions.With().Topics with { Partitions = 2 };
        Assert.Equal(3, unset.ReplicationFactorFor(3));
        Assert.Equal(1, (unset with { ReplicationFactor = 1 }).ReplicationFactorFor(3));
        Assert.Equal(1, TestOptions.With($"--{Factor}=1").Topics.ReplicationFactorFor(3));
    }

    [Fact]
    public async Task Health_reports_a_topic_with_fewer_replicas_than_a_write_needs()
    {
        await using TestCluster cluster = await StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await CreateAsync(cluster, client, "orders");

        await SetAsync(client, "min.insync.replicas", "2");
        await UntilWarnedAsync(client, "refuse every write with acks=all");

        await SetAsync(client, "min.insync.replicas", "1");
        await UntilWarnedAsync(client, null);
    }

    [Fact]
    public async Task A_new_cluster_gives_topics_three_replicas_even_before_its_third_broker_registers()
    {
        await using TestCluster cluster = await StartAsync(3);
        await cluster[3].StopAsync();
        await UntilAsync(() => !cluster[1].Node.Cluster!.Image.IsAlive(new(3)), "broker 3 is fenced");
        IController controller = cluster[1].Node.Services!.Controller;
        while (cluster[1].Node.Cluster!.Image.Brokers.Count == 3)
            await controller.UnregisterBrokerAsync(new(3), cluster.Options.Timeout, Token);

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        Assert.Equal("3", await DescribeFactorAsync(client));
        Assert.Equal(3, await CreateAsync(cluster, client, "orders"));
        await producer.SendAsync("auto", "key", "without broker 3", token: Token);
        Assert.Equal(3, await ReplicasAsync(cluster, client, "auto"));

        await cluster.HealAsync(Token);
        await client.Queues.CreateAsync("jobs", new(), Token);
        Assert.Equal(3, await ReplicasAsync(cluster, client, "jobs"));
        Assert.Equal(3, await ReplicasAsync(cluster, client, "jobs.dlq"));
        await UntilAsync(() => cluster[3].Node.IsCaughtUp, "broker 3 has caught up");
        await cluster[2].StopAsync();
        Assert.Equal(1, (await producer.SendAsync("auto", "key", "without broker 2", token: Token)).Offset.Value);
        Assert.Equal(3, await CreateAsync(cluster, client, "one-down"));

        await SetAsync(client, Factor, "1");
        Assert.Equal(1, await CreateAsync(cluster, client, "single"));
    }

    [Fact]
    public async Task Topics_grow_when_the_default_is_no_longer_one_unless_one_replica_was_requested()
    {
        await using TestCluster cluster = await StartAsync(3);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await SetAsync(client, Factor, "1");
        Assert.Equal(1, await CreateAsync(cluster, client, "chosen", 1));
        Assert.Equal(3, await CreateAsync(cluster, client, "shrunk", 3));
        foreach (string topic in new[] { "confirmed", "listed", "new", "old" })
            Assert.Equal(1, await CreateAsync(cluster, client, topic));
        await client.Balancer.SetReplicationFactorAsync("confirmed", 1, false, Token);
        await client.Balancer.SetReplicationFactorAsync("shrunk", 1, false, Token);
        await SetAsync(client, "unreplicated.topics.allowed", "other, li*");
        await UntilWarnedAsync(client, "Set default.replication.factor=3");
        await UntilWarnedAsync(client, "Affected: topic 'new', topic 'old'.");
        await UntilAsync(
            () => cluster.Brokers.SelectMany(each => each.Node.Services!.Health.Current(each.Node.Cluster!.Image))
                .Select(condition => condition.For(topic => topic.Name == "old").Text)
                .Any(text => text.EndsWith("Affected: topic 'old', 1 that you may not describe")),
            "a topic that the caller may not see is only counted");

        await SetAsync(client, Factor, "3");
        await UntilGrownAsync(cluster, "new", "old");
        await UntilWarnedAsync(client, null);
        foreach (string topic in new[] { "chosen", "confirmed", "listed", "shrunk" })
            Assert.Equal(1, await ReplicasAsync(cluster, client, topic));
    }

    [Fact]
    public async Task A_cluster_that_grew_from_one_broker_survives_the_loss_of_the_first_disk()
    {
        await using TestCluster cluster = await StartAsync(3);
        await Task.WhenAll(cluster.Brokers.Select(broker => broker.StopAsync()));
        string[] hosts = [.. cluster.Brokers.Select(broker => $"{broker.Id}@{broker.Options.PeerBind}")];
        foreach (TestBroker broker in cluster.Brokers)
            Directory.Delete(broker.Options.DataDirectory, recursive: true);
        cluster[1].Configure(
            new Dictionary<string, string> { ["metadata.voters"] = hosts[0], ["balancer.delay.ms"] = "0" });
        cluster[1].Start();
        await UntilAsync(() => cluster[1].Node.IsReady, "the single broker is ready");
        await using (BrokerClient alone = await cluster.ConnectAsync(Token))
        {
            Assert.Equal(1, await CreateAsync(cluster, alone, "orders"));
            await using var producer = alone.CreateProducer<string, string>();
            await producer.SendAsync("orders", "key", "on one disk", token: Token);
            await using var consumer = alone.CreateConsumer<string, string>(new() { GroupId = "billing" });
            consumer.Subscribe("orders");
            await consumer.ReadAsync(Token).FirstAsync(Token);
            await consumer.CommitAsync(Token);
        }

        await cluster.HealAsync(Token);
        await UntilGrownAsync(cluster, "orders", InternalTopics.ConsumerOffsets);
        await cluster[1].KillAsync();
        Directory.Delete(cluster[1].Options.DataDirectory, recursive: true);

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.WaitForMetadataLeaderAsync(Token);
        await using var reader = client.CreateConsumer<string, string>(new() { GroupId = "audit" });
        reader.Subscribe("orders");
        Assert.Equal("on one disk", (await reader.ReadAsync(Token).FirstAsync(Token)).Value);
        var offsets = await client.Groups.ListOffsetsAsync("billing", Token);
        Assert.Equal(1, Assert.Single(offsets).Value.Value);
        Assert.Equal(3, await CreateAsync(cluster, client, "later"));
    }

    [Fact]
    public async Task A_single_broker_gives_one_replica_without_a_warning()
    {
        await using TestCluster cluster = await StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Equal(1, await CreateAsync(cluster, client, "orders"));
        await UntilWarnedAsync(client, null);
    }

    private static Task<TestCluster> StartAsync(int brokers) => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = brokers,
            UsesBuiltInReplication = true,
            Settings = { ["auto.create.topics.enable"] = "true" },
        },
        Token);

    private static Task UntilGrownAsync(TestCluster cluster, params string[] topics) => UntilAsync(
        () => cluster.Brokers.All(broker => topics.All(name => broker.Node.Cluster?.Image.FindTopic(name)?.Partitions
            .All(each => each is { Replicas.Length: 3, Reassignment: null }) == true)),
        $"{string.Join(" and ", topics)} have three replicas");

    private static async Task<int> CreateAsync(
        TestCluster cluster, BrokerClient client, string topic, short? factor = null)
    {
        await client.Admin.CreateTopicAsync(topic, new() { ReplicationFactor = factor }, Token);
        return await ReplicasAsync(cluster, client, topic);
    }

    /// <summary>Any broker may describe the topic, and a creation does not wait for one that lags.</summary>
    private static async Task<int> ReplicasAsync(TestCluster cluster, BrokerClient client, string topic)
    {
        await UntilAsync(
            () => cluster.Brokers.All(each => !each.IsRunning || each.Node.Cluster?.Image.FindTopic(topic) is not null),
            $"every broker knows {topic}");
        return (await client.Admin.DescribeTopicAsync(topic, Token)).Partitions[0].Replicas.Count;
    }

    private static async Task<string?> DescribeFactorAsync(BrokerClient client) =>
        (await client.BrokerConfigs.DescribeAsync(new(1), Token)).Single(config => config.Name == Factor).Value;

    private static Task SetAsync(BrokerClient client, string key, string value) =>
        client.BrokerConfigs.AlterAsync(null, new Dictionary<string, string?> { [key] = value }, [], Token);

    /// <summary>Waits until the only warning contains the text, or for a healthy cluster if it is null.</summary>
    private static async Task UntilWarnedAsync(BrokerClient client, string? text)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, Token);
            string[] found =
                [.. report.Warnings.Where(each => each.Condition == "unreplicated_topics").Select(each => $"{each}")];
            bool matches = text is null ? found is [] : found is [var only] && only.Contains(text);
            if (matches && report.Severity == (text is null ? HealthSeverity.Note : HealthSeverity.Warning))
                return;

            Assert.False(limit.IsCancellationRequested, $"{report.Severity}: {string.Join('\n', found)}");
            await Task.Delay(20, Token);
        }
    }
}
