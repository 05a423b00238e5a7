using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary><c>broker cluster health</c>, asked of real processes.</summary>
public sealed class HealthTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_broker_that_is_gone_is_told_with_its_partitions_until_it_is_back()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync();
        var client = new ConfluentClient(cluster.Bootstrap);
        await client.CreateTopicAsync("orders", 3, 3, new Dictionary<string, string> { ["retention.ms"] = "-1" });
        await WatchAsync(cluster);

        await cluster.Broker(3).KillAsync();
        await Deadline.UntilAsync("all three partitions to be told", Patience, async () =>
        {
            JsonArray partitions = JsonNode.Parse(await FailAsync(cluster))!["partitions"]!.AsArray();
            return partitions.Count == 3 && partitions.All(LacksBrokerThree);
        });

        cluster.Broker(3).Start();
        await cluster.WaitUntilReadyAsync();
        Assert.Matches("(?m)^healthy", await WatchAsync(cluster));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_voter_that_is_gone_for_good_is_warned_of_until_its_vote_is_taken()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(
            4, configure: settings => settings["broker.replica.rebuild.delay.ms"] = 1000);
        await new ConfluentClient(cluster.Bootstrap).CreateTopicAsync(
            "orders", 4, 3, new Dictionary<string, string> { ["retention.ms"] = "-1" });
        await cluster.Broker(3).KillAsync();

        // Ends by itself once its replicas are elsewhere: waiting would not bring the vote back.
        StockClientException warned = await Assert.ThrowsAsync<StockClientException>(() => WatchAsync(cluster));
        Assert.Contains("ended with 3\n", warned.Message, StringComparison.Ordinal);
        Assert.Contains("broker cluster voters remove 3", warned.Message, StringComparison.Ordinal);
        Assert.Contains("see the warning", warned.Message, StringComparison.Ordinal);
        warned = await Assert.ThrowsAsync<StockClientException>(
            () => cluster.RunAsync("cluster", "health", "--format", "json"));
        JsonNode told = JsonNode.Parse(JsonIn(warned))!;
        Assert.False(told["healthy"]!.GetValue<bool>());
        Assert.Empty(told["down"]!.AsArray());
        Assert.Equal(3, Assert.Single(told["votersDown"]!.AsArray())!.GetValue<int>());

        await cluster.RunAsync("cluster", "voters", "remove", "3");
        Assert.Matches("(?m)^healthy", await WatchAsync(cluster));
    }

    // Others lead, say that it is not in sync, and know that it is down: each is known at a moment of its own.
    private static bool LacksBrokerThree(JsonNode? partition) =>
        (int)partition!["leader"]! is 1 or 2
        && partition["notInSync"]!.AsArray().Select(broker => (int)broker!).SequenceEqual([3])
        && partition["down"]!.AsArray().Select(broker => (int)broker!).SequenceEqual([3]);

    // Ends by itself, with 0, once all is well.
    private static Task<string> WatchAsync(ProcessCluster cluster) => cluster.RunAsync("cluster", "health", "--watch");

    private static async Task<string> FailAsync(ProcessCluster cluster)
    {
        try
        {
            await cluster.RunAsync("cluster", "health", "--format", "json");
            return """{ "partitions": [] }""";
        }
        catch (StockClientException ended)
        {
            Assert.Contains("ended with 1\n", ended.Message);
            return JsonIn(ended);
        }
    }

    // The message ends with standard error.
    private static string JsonIn(StockClientException ended) =>
        ended.Message[ended.Message.IndexOf('{', StringComparison.Ordinal)..(ended.Message.LastIndexOf('}') + 1)];
}
