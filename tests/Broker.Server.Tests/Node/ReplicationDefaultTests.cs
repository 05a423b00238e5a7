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
        ClusterImage image = ClusterImage.Empty.Apply(
            [new ClusterCreated(new(Guid.NewGuid()), FeatureLevel.Newest), new ReplicationDefaultSet(3)], 1);
        TopicOptions unset = TestOptions.With().Topics with { Partitions = 2 };
        Assert.Equal(3, unset.ReplicationFactorIn(image, 3));
        Assert.Equal(1, (unset with { ReplicationFactor = 1 }).ReplicationFactorIn(image, 3));
        Assert.Equal(1, TestOptions.With($"--{Factor}=1").Topics.ReplicationFactorIn(image, 3));
    }

    [Fact]
    public async Task Health_reports_a_topic_with_fewer_replicas_than_a_write_needs()
    {
        await using TestCluster cluster = await StartAsync(1, FeatureLevel.Newest);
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
        await using TestCluster cluster = await StartAsync(3, FeatureLevel.Newest);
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
    public async Task An_upgraded_cluster_keeps_one_replica_and_warns_unless_that_was_requested()
    {
        await using TestCluster cluster = await StartAsync(3, FeatureLevel.DefaultReplication - 1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Equal(1, await CreateAsync(cluster, client, "old"));
        await client.Features.RaiseAsync(FeatureLevel.Newest, Token);
        Assert.Equal(1, await CreateAsync(cluster, client, "chosen", 1));
        Assert.Equal(1, await CreateAsync(cluster, client, "new"));
        Assert.Equal("1", await DescribeFactorAsync(client));
        await UntilWarnedAsync(client, "Run broker topic set-replication-factor TOPIC 3, then set");
        await UntilWarnedAsync(client, "Affected: topic 'new', topic 'old'.");
        await UntilAsync(
            () => cluster.Brokers.SelectMany(each => each.Node.Services!.Health.Current(each.Node.Cluster!.Image))
                .Select(condition => condition.For(topic => topic.Name == "old").Text)
                .Any(text => text.EndsWith("Affected: topic 'old', 1 that you may not describe")),
            "a topic that the caller may not see is only counted");

        await SetAsync(client, Factor, "3");
        Assert.Equal(3, await CreateAsync(cluster, client, "replicated"));
        await UntilWarnedAsync(client, "Affected: topic 'new'.");
        await SetAsync(client, "unreplicated.topics.allowed", "other, ne*");
        await UntilWarnedAsync(client, null);
    }

    [Fact]
    public async Task A_single_broker_gives_one_replica_without_a_warning()
    {
        await using TestCluster cluster = await StartAsync(1, FeatureLevel.Newest);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Equal(1, await CreateAsync(cluster, client, "orders"));
        await UntilWarnedAsync(client, null);
    }

    private static Task<TestCluster> StartAsync(int brokers, int level) => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = brokers,
            UsesBuiltInReplication = true,
            Settings = { ["metadata.founding.level"] = $"{level}", ["auto.create.topics.enable"] = "true" },
        },
        Token);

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

    /// <summary>Waits until the cluster is healthy with one warning that contains the text, or none if null.</summary>
    private static async Task UntilWarnedAsync(BrokerClient client, string? text)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, Token);
            string[] found =
                [.. report.Warnings.Where(each => each.Condition == "unreplicated_topics").Select(each => $"{each}")];
            bool matches = text is null ? found is [] : found is [var only] && only.Contains(text);
            if (matches && report.Severity == HealthSeverity.Note)
                return;

            Assert.False(limit.IsCancellationRequested, $"{report.Severity}: {string.Join('\n', found)}");
            await Task.Delay(20, Token);
        }
    }
}
