using System.Text.Json.Nodes;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Topics;

public sealed class TopicCommandTests(CliFixture cli)
{
    [Fact]
    public async Task List_counts_one_replica_and_shows_no_size_if_a_partition_is_missing()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(3, token);
        (await RunAsync("topic create orders -p 2 -r 3")).Success();
        (await RunAsync("topic create single -p 3 -r 1")).Success();
        (await RunAsync("produce orders --partition 0", new string('x', 100_000))).Success();
        (await RunAsync("produce orders --partition 1", new string('x', 200_000))).Success();
        await (await cluster.WaitForLeaderAsync("single", 0, token)).StopAsync();

        // On a busy machine, a broker may miss the command's timeout.
        using var limit = new CancellationTokenSource(cluster.Options.Timeout);
        Dictionary<string, long?> sizes;
        do
        {
            limit.Token.ThrowIfCancellationRequested();
            sizes = (await RunAsync("topic list --format json")).Json().AsArray()
                .ToDictionary(each => $"{each!["name"]}", each => (long?)each!["sizeBytes"]);
        }
        while (sizes["orders"] is not >= 300_000);

        Assert.InRange(sizes["orders"]!.Value, 300_000, 310_000);
        Assert.Null(sizes["single"]);

        Task<CliResult> RunAsync(string command, string input = "") =>
            cli.PipeAsync(input, [.. command.Split(' '), "-b", cluster.BootstrapServers]);
    }

    [Fact]
    public async Task Describe_without_access_to_the_cluster_omits_the_sizes_with_one_notice()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var options = new TestClusterOptions { Brokers = 3 };
        options.Settings["authorizer.class.name"] = "StandardAuthorizer";
        options.Settings["allow.everyone.if.no.acl.found"] = "true";
        await using TestCluster cluster = await TestCluster.StartAsync(options, token);
        await cluster.CreateTopicAsync("orders", 3, token);
        (await RunAsync("acl add --principal User:other --cluster --operation Describe")).Success();

        CliResult result = await RunAsync("topic describe orders --format json");

        JsonArray partitions = JsonNode.Parse(result.Success())!["partitions"]!.AsArray();
        Assert.All(partitions, each => Assert.Null(each!["sizeBytes"]));
        Assert.Single(result.Error.Split('\n'), line => line.Contains("need Describe on the cluster"));
        Assert.DoesNotContain("CLUSTER_AUTHORIZATION_FAILED", result.Error);

        CliResult listed = await RunAsync("topic list");
        Assert.Matches("(?m)^orders .* - *$", listed.Success());
        Assert.Single(listed.Error.Split('\n'), line => line.Contains("need Describe on the cluster"));

        Task<CliResult> RunAsync(string command) =>
            cli.RunAsync([.. command.Split(' '), "-b", cluster.BootstrapServers]);
    }

    [Fact]
    public async Task Describe_shows_added_partitions_with_offsets_and_sizes()
    {
        string topic = await cli.NewTopicAsync();
        (await cli.PipeAsync("a\nb\nc\n", "produce", topic)).Success();
        (await cli.RunAsync("topic", "add-partitions", topic, "-p", "2")).Success();
        (await cli.RunAsync("topic", "delete-records", $"{topic}-0", "--before", "1")).Success();

        string json = (await cli.RunAsync("topic", "describe", topic, "--format", "json")).Success();

        JsonArray partitions = JsonNode.Parse(json)!["partitions"]!.AsArray();
        Assert.Equal([(1, 3), (0, 0)], partitions.Select(each => ((int)each!["logStart"]!, (int)each["logEnd"]!)));
        Assert.True((long)partitions[0]!["sizeBytes"]! > 0);
    }

    [Fact]
    public async Task Create_and_delete_can_be_repeated_on_request()
    {
        string topic = await cli.NewTopicAsync();

        Assert.Equal(1, (await cli.RunAsync("topic", "create", topic)).Code);
        Assert.Contains("exists", (await cli.RunAsync("topic", "create", topic, "--if-not-exists")).Success());
        Assert.Contains("not exist", (await cli.RunAsync("topic", "delete", "--if-exists", "--", "-x")).Success());
        Assert.Contains("not exist", (await cli.RunAsync("topic", "delete", "--if-exists", "-old")).Success());
    }
}
