using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Broker.Server.Recovery;
using Broker.Server.Tests.Node;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>The two ways to accept that the only replica has lost its checkpoint.</summary>
[Trait("Tier", "Default")]
public sealed class StateLossTests
{
    private static readonly TopicPartition Jobs = new("jobs", 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Health_fails_until_the_loss_is_accepted()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await LoseCheckpointAsync(cluster);
        cluster[1].Start();
        await NodeCluster.UntilAsync(() => cluster[1].Node is { IsReady: true }, "the broker restarts");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Contains((await ClusterHealthCheck.RunAsync(client, Token)).Failures, IsStateLost);

        Assert.True(await client.Partitions.AcceptStateLossAsync(Jobs, Token));

        await ProduceAsync(client);
        Assert.DoesNotContain((await ClusterHealthCheck.RunAsync(client, Token)).Failures, IsStateLost);
        Assert.False(await client.Partitions.AcceptStateLossAsync(Jobs, Token));

        static bool IsStateLost(HealthProblem problem) => problem.Condition == "state_lost";
    }

    [Fact]
    public async Task A_recovery_accepts_it_until_the_next_checkpoint()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await LoseCheckpointAsync(cluster);
        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(1), NullLoggerFactory.Instance);
        using (var recovery = new ClusterRecovery(cluster[1].Options, environment))
            await recovery.ConfirmAsync(await recovery.PlanAsync(new() { Survivors = [new(1)] }, Token), Token);

        cluster[1].Start();
        await NodeCluster.UntilAsync(() => cluster[1].Node is { IsReady: true }, "the broker restarts");

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await ProduceAsync(client);
        await NodeCluster.UntilAsync(
            () => Files(cluster, "checkpoint*") is [var only] && Path.GetFileName(only) == "checkpoint",
            "a checkpoint replaces the acceptance");
    }

    private static async Task LoseCheckpointAsync(TestCluster cluster)
    {
        await cluster.CreateTopicAsync(Jobs.Topic, 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await ProduceAsync(client);
        string segment = Assert.Single(Files(cluster, "*.log"));
        await client.Admin.DeleteRecordsAsync(Jobs, null, Token);
        await NodeCluster.UntilAsync(() => !File.Exists(segment), "the segment is deleted");
        await cluster[1].KillAsync();
        File.Delete(Assert.Single(Files(cluster, "checkpoint")));
    }

    private static async Task ProduceAsync(BrokerClient client)
    {
        await using var producer = client.CreateProducer();
        await producer.SendAsync(new ProducerRecord { Topic = Jobs.Topic }, Token);
    }

    private static string[] Files(TestCluster cluster, string pattern) => Directory.GetFiles(
        Path.Combine(cluster[1].Options.DataDirectory, "topics"), pattern, SearchOption.AllDirectories);
}
