using System.Security.Cryptography;
using Broker.Client;
using Broker.Testing;
using Xunit;
using static Broker.Cli.Tests.Commands.Migration.CopyBench;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Cluster;

[Trait("Tier", "Default")]
public sealed class ReassignmentWaitTests(CliFixture cli)
{
    private const string Grown = """
        topics:
          - name: t
            replicationFactor: 2
            configs: {min.insync.replicas: 2, follower.replication.throttled.replicas: "*"}
        """;

    [Theory]
    [InlineData("cluster rebalance --include-pinned", "moves were reverted, cancelled or replaced")]
    [InlineData("topic set-replication-factor t 2", "has 1 replica: its reassignment was cancelled")]
    [InlineData("apply - --yes", "has 1 replica: its reassignment was cancelled")]
    public async Task A_command_fails_if_a_reassignment_that_it_waits_for_is_cancelled(string command, string error)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("t", new TopicSettings { Partitions = 2, ReplicationFactor = 1 }, Token);
        for (int partition = 0; partition < 2; partition++)
            await client.Admin.ReassignAsync("t", partition, [new(1)], Token);
        await UntilAsync("the placement", async () => await client.Admin.ListReassignmentsAsync(Token) is []);
        await FillAndThrottleAsync(client);

        Task<CliResult> waiting = cli.PipeAsync(
            command.StartsWith("apply", StringComparison.Ordinal) ? Grown : "",
            [.. command.Split(' '), "-b", cluster.BootstrapServers]);
        await UntilAsync("the end of the command", async () =>
        {
            // A cancellation is listed too, as a reassignment that adds no replica.
            foreach (var move in (await client.Admin.ListReassignmentsAsync(Token)).Where(at => at.Adding.Count > 0))
                await client.Admin.ReassignAsync(move.Topic, move.Partition, null, Token);
            return waiting.IsCompleted;
        });

        CliResult result = await waiting;
        Assert.Contains(error, result.Output + result.Error);
        Assert.NotEqual(0, result.Code);
        await WriteAsync(client, "t", "accepted");
    }

    private static async Task FillAndThrottleAsync(BrokerClient client)
    {
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < 12; i++)
        {
            await producer.SendAsync(
                new() { Topic = "t", Partition = i % 2, Value = RandomNumberGenerator.GetBytes(600_000) }, Token);
        }

        await client.Admin.AlterTopicConfigsAsync(
            "t", new Dictionary<string, string?> { ["follower.replication.throttled.replicas"] = "*" }, [], Token);
        await client.BrokerConfigs.AlterAsync(
            null, new Dictionary<string, string?> { ["follower.replication.throttled.rate"] = "1" }, [], Token);
    }
}
