using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Transactions;

public sealed class TransactionCommandTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_open_transaction_is_shown_and_aborted_by_its_id_only_with_the_flag()
    {
        string id = await cli.NewTopicAsync();
        await using BrokerClient client = await cli.Cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, int>(new() { TransactionalId = id });
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync(id, null, 1, Token);

        Assert.Matches($@"{id} +Ongoing +\d+", (await RunAsync("list --older-than 1ms")).Success());
        JsonNode described = await JsonAsync($"describe {id}");
        Assert.Equal(("Ongoing", id), ($"{described["state"]}", $"{described["partitions"]![0]!["topic"]}"));

        CliResult alive = await RunAsync($"abort --partition {id}-0 --start-offset 0 --yes");
        Assert.Equal(1, alive.Code);
        Assert.Contains($"`broker transaction abort {id}`", alive.Error);
        Assert.Contains("repeat the command with --yes", (await RunAsync($"abort {id}")).Success());
        (await RunAsync($"abort {id} --yes --dry-run")).Success();
        Assert.Equal("Ongoing", (await client.Transactions.DescribeAsync(id, Token)).State);

        JsonNode result = await JsonAsync($"abort {id} --yes");
        Assert.True((bool)result["fenced"]!);
        Assert.Null(result["aborted"]);
        var producers = await client.Transactions.DescribeProducersAsync(new(id, 0), Token);
        Assert.Null(Assert.Single(producers).TransactionStart);
        await Assert.ThrowsAsync<RequestException>(() => transaction.CommitAsync(Token));
    }

    [Theory]
    [InlineData("describe")]
    [InlineData("abort")]
    public async Task An_unknown_id_is_explained(string command)
    {
        CliResult result = await RunAsync($"{command} never-used");

        Assert.Equal(1, result.Code);
        Assert.Matches("'never-used'.*was never used, or has expired.*broker transaction list", result.Error);
    }

    [Fact]
    public async Task A_transaction_that_its_coordinator_has_lost_is_found_and_aborted_in_its_partition()
    {
        // At a later level, the recovery ends the transaction itself.
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 1, Settings = { ["metadata.founding.level"] = "13" } }, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, int>(new() { TransactionalId = "lost" });
        await producer.BeginTransactionAsync(Token);
        await producer.SendAsync("orders", null, 1, Token);
        await LoseCoordinatorsAsync(cluster);
        string server = $"-b {cluster.BootstrapServers}";

        TopicPartition partition = new("orders", 0);
        Assert.Empty(await client.Transactions.FindHangingAsync([partition], TimeSpan.FromHours(1), Token));
        JsonNode hanging =
            Assert.Single((await JsonAsync($"list --hanging --older-than 0 {server}"))["hanging"]!.AsArray())!;
        Assert.Equal(("orders", 0), ($"{hanging["topic"]}", (int)hanging["startOffset"]!));

        string abort = $"abort --partition orders-0 --start-offset 0 {server}";
        Assert.Matches($@"orders-0 +{hanging["producerId"]} (.|\n)*--yes", (await RunAsync(abort)).Success());
        (await RunAsync($"{abort} --yes")).Success();
        Assert.Null((await JsonAsync($"describe --partition orders-0 {server}"))["producers"]![0]!["startOffset"]);
    }

    [Fact]
    public async Task No_transaction_is_reported_as_hanging_while_a_coordinator_has_no_leader()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Settings = { ["transaction.state.log.replication.factor"] = "1" } }, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, int>(new() { TransactionalId = "live" });
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync("orders", null, 1, Token);
        TopicPartition[] orders = [new("orders", 0)];
        Assert.Empty(await client.Transactions.FindHangingAsync(orders, TimeSpan.Zero, Token));

        await using BrokerClient admin = await BrokerClient.ConnectAsync(
            cluster.ClientOptions with { OperationTimeout = TimeSpan.FromSeconds(5) }, Token);
        TestBroker leader = await cluster.WaitForLeaderAsync("orders", 0, Token);
        TestBroker other = cluster.Brokers.First(broker => broker != leader);
        await other.KillAsync();
        RequestException refusal = await Assert.ThrowsAsync<RequestException>(
            () => admin.Transactions.FindHangingAsync(orders, TimeSpan.Zero, Token));
        await other.RestartAsync(Token);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, refusal.Code);
        Assert.Contains(InternalTopics.TransactionState, refusal.Message);
    }

    [Theory]
    [InlineData("describe", 2, "either a transactional id or --partition")]
    [InlineData("abort --partition orders-0 --yes", 2, "--start-offset")]
    [InlineData("abort no-such-id --yes", 1, "no-such-id")]
    public async Task A_mistake_is_explained(string arguments, int code, string text)
    {
        CliResult result = await RunAsync(arguments);

        Assert.Equal(code, result.Code);
        Assert.Contains(text, result.Error);
    }

    /// <summary>A recovery in which no replica of the transaction log has survived.</summary>
    private async Task LoseCoordinatorsAsync(TestCluster cluster)
    {
        TopicId log = cluster[1].Node.Cluster!.Image.FindTopic(InternalTopics.TransactionState)!.Id;
        await cluster[1].StopAsync();
        string root = cluster[1].Options.DataDirectory;
        Directory.Delete(Path.Combine(root, "topics", $"{log}"), recursive: true);
        await File.WriteAllTextAsync(
            root + ".json",
            $$"""
            {
              "broker.id": 1, "data.dir": "{{root}}", "listeners.client.bind": "{{cluster[1].Address}}",
              "peer.bind": "{{cluster[1].Options.PeerBind}}", "metadata.voters": ["1@{{cluster[1].Options.PeerBind}}"]
            }
            """,
            Token);
        (await cli.RunAsync("recover", "--config", root + ".json", "--survivors", "1", "--accept-data-loss")).Success();
        await cluster[1].RestartAsync(Token);
    }

    private Task<CliResult> RunAsync(string arguments) => cli.RunAsync(["transaction", .. arguments.Split(' ')]);

    private async Task<JsonNode> JsonAsync(string arguments) =>
        JsonNode.Parse((await RunAsync($"{arguments} --format json")).Success())!;
}
