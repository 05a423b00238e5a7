using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests;

public sealed class ReplicationTests(ApiCluster cluster) : IClassFixture<ApiCluster>
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task A_throttled_change_shows_its_progress_and_ends_after_a_failover()
    {
        const string Route = "topics/grown/replication";
        await Api.OkAsync("POST topics", "{'name':'grown','partitions':2,'replicationFactor':1}");
        string value = new('v', 600_000);
        for (int i = 0; i < 6; i++)
            await Api.ProduceAsync("grown", $"{{'partition':{i % 2},'value':'{value}'}}");
        await ThrottleAsync("1");

        JsonNode plan = await Api.OkAsync($"PUT {Route}?dryRun=true", "{'replicationFactor':3}");
        Assert.Equal(["0", "1"], Column(plan["moves"], "partition"));
        Assert.All(plan["moves"]!.AsArray(), move => Assert.InRange((long)move!["bytes"]!, 3_600_000, 3_700_000));
        Assert.Empty((await Api.OkAsync($"GET {Route}"))["moves"]!.AsArray());

        await Api.OkAsync($"PUT {Route}", "{'replicationFactor':3}");
        JsonArray running = (await Api.OkAsync($"GET {Route}"))["moves"]!.AsArray();
        Assert.True(running.Sum(move => (long)move!["bytesLeft"]!) > 0, $"{running}");
        Assert.Empty((await Api.OkAsync($"PUT {Route}", "{'replicationFactor':3}"))["moves"]!.AsArray());
        (await Api.SendAsync($"PUT {Route}", "{'replicationFactor':2}")).Problem(409, "being reassigned");

        int leader = (await cluster.Sdk.Admin.DescribeClusterAsync(Token)).Controller.Value;
        await cluster.Cluster[leader].RestartAsync(Token);
        await ThrottleAsync("1000000000");
        await Api.UntilAsync($"GET {Route}", reply => reply.Status == 200 && reply.Json["moves"]!.AsArray() is []);
        await Api.UntilAsync("GET topics/grown", reply => $"{reply.Json["replicationFactor"]}" == "3");
        Assert.Equal(6, (await Api.ReadAllAsync("grown")).Count);

        async Task ThrottleAsync(string rate)
        {
            await cluster.Sdk.Admin.AlterTopicConfigsAsync(
                "grown", Config("follower.replication.throttled.replicas", "*"), [], Token);
            await cluster.Sdk.BrokerConfigs.AlterAsync(
                null, Config("follower.replication.throttled.rate", rate), [], Token);
        }
    }

    [Fact]
    public async Task An_impossible_change_is_refused_with_its_cause()
    {
        const string Put = "PUT topics/strict/replication";
        await Api.OkAsync("POST topics", "{'name':'strict','partitions':3,'configs':{'min.insync.replicas':'3'}}");

        JsonNode plan = await Api.OkAsync($"{Put}?dryRun=true", "{'replicationFactor':2}");

        Assert.Contains("min.insync.replicas is 3", $"{plan["refusal"]}");
        (await Api.SendAsync(Put, "{'replicationFactor':2}")).Problem(400, "min.insync.replicas is 3");
        (await Api.SendAsync(Put, "{'replicationFactor':2147483647}")).Problem(400, "only 3");
        (await Api.SendAsync(Put, "{'replicationFactor':0}")).Problem(400, "at least 1");
        (await Api.SendAsync("PUT topics/typo/replication", "{'replicationFactor':3}")).Problem(404);
        Assert.Empty((await Api.OkAsync("GET topics/strict/replication"))["moves"]!.AsArray());
    }

    private static Dictionary<string, string?> Config(string key, string value) => new() { [key] = value };
}
