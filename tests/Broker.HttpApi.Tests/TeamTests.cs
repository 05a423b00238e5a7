using System.Text.Json.Nodes;
using Broker.Testing;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class TeamTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task A_full_team_is_refused_with_the_cause_until_its_limits_are_removed()
    {
        const string Produce = "POST topics/capped.a/records", Records = "{'records':[{'value':1}]}";
        await Api.CreateAsync("capped.a", 1);
        (await Api.SendAsync("PUT teams/capped.", "{'maxBytes':-1}")).Problem(400, "negative");
        (await Api.SendAsync("PUT teams/capped.", "{'maxbyte':1}")).Problem(400);
        await Api.OkAsync("PUT teams/capped.", "{'maxPartitions':1,'maxBytes':0}");
        await CatchUpAsync();

        JsonNode team = Assert.Single((await Api.OkAsync("GET teams?search=capped"))["items"]!.AsArray())!;
        Assert.Equal((1, 1), ((int)team["partitions"]!, (int)team["maxPartitions"]!));
        (await Api.SendAsync("POST topics", "{'name':'capped.b'}")).Problem(400, "--max-partitions");
        (await Api.SendAsync(Produce, Records)).Problem(429, "--max-bytes");

        await Api.OkAsync("DELETE teams/capped.");
        (await Api.SendAsync("DELETE teams/capped.")).Problem(404);
        await CatchUpAsync();
        await Api.OkAsync(Produce, Records);
    }

    // A change of limits waits only briefly for a slow broker.
    private async Task CatchUpAsync()
    {
        foreach (TestBroker broker in cluster.Cluster.Brokers)
            Assert.True(await broker.Node.Cluster!.BarrierAsync(TimeSpan.FromMinutes(1), Token));
    }
}
