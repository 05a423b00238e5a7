using System.Text.Json.Nodes;
using Broker.Model.Acls;

namespace Broker.HttpApi.Tests;

[Trait("Tier", "Default")]
public sealed class RaftStateTests(SecureApiCluster cluster) : IClassFixture<SecureApiCluster>
{
    private ApiClient Admin => cluster.Admin;

    [Fact]
    public async Task Groups_are_paged_and_filtered()
    {
        await Admin.CreateAsync("paged", 12);
        JsonNode first = await Admin.OkAsync("GET raft/partitions?topic=paged&limit=9");
        JsonNode second = await Admin.OkAsync($"GET raft/partitions?topic=paged&after={first["next"]}");
        JsonNode found = await Admin.OkAsync("GET raft/partitions?search=PAGED-1");

        Assert.Equal(["9", "10", "11"], ApiClient.Column(second["items"], "partition"));
        Assert.Equal(["1", "10", "11"], ApiClient.Column(found["items"], "partition"));
        (await Admin.SendAsync("GET raft/partitions/missing/0")).Problem(404);
        (await Admin.SendAsync("GET raft/partitions/paged/12")).Problem(404);
    }

    [Fact]
    public async Task Raft_state_needs_describe_on_the_cluster_and_on_the_topic()
    {
        await Admin.CreateAsync("hidden");
        await Admin.OkAsync("PUT users/watcher", "{'password':'secret'}");
        ApiClient watcher = cluster.Api.As("watcher", "secret");
        string[] routes = ["stats", "raft/links", "raft/metadata", "raft/partitions", "raft/partitions/hidden/0"];
        foreach (string route in routes)
            (await watcher.SendAsync($"GET {route}")).Problem(403, "CLUSTER_AUTHORIZATION_FAILED");

        await cluster.Sdk.Acls.CreateAsync(
            [new("User:watcher", AclOperation.Describe, AclResourceType.Cluster, AclBinding.ClusterName)],
            ApiClient.Token);
        Reply list = await watcher.UntilAsync("GET raft/partitions", reply => reply.Status == 200);
        Assert.Equal(0, (int)list.Json["total"]!);
        (await watcher.SendAsync("GET raft/partitions/hidden/0")).Problem(403, "TOPIC_AUTHORIZATION_FAILED");
    }

    [Fact]
    public async Task Every_link_is_listed_in_both_directions_with_its_round_trip()
    {
        foreach ((string route, string list) in ((string, string)[])[("raft/links", "items"), ("health", "links")])
        {
            Reply reply = await Admin.UntilAsync($"GET {route}", each => each.Json[list]!.AsArray().All(
                link => (bool)link!["up"]! && (double?)link["roundTripMs"] > 0));
            Assert.Equal(["1", "1", "2", "2", "3", "3"], ApiClient.Column(reply.Json[list], "from"));
            Assert.Equal(["2", "3", "1", "3", "1", "2"], ApiClient.Column(reply.Json[list], "to"));
        }
    }

    [Fact]
    public async Task Development_controls_do_not_exist()
    {
        (await Admin.SendAsync("GET dev")).Problem(404);
        (await Admin.SendAsync("POST dev/brokers/1/kill")).Problem(404);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_watched_group_hibernates_and_is_still_described_without_a_quorum()
    {
        const string Describe = "GET raft/partitions/idle/0";
        const string Degraded = "GET raft/partitions?topic=idle&degraded=true";
        await Admin.CreateAsync("idle");
        await Admin.ProduceAsync("idle", "{'value':1}");
        await Admin.UntilAsync(Describe, reply => (bool)reply.Json["hibernating"]!);
        JsonNode idle = await Admin.OkAsync(Describe);
        Assert.True((bool)idle["hibernating"]!);
        Assert.Equal(["0", "0", "0"], ApiClient.Column(idle["replicas"], "lag"));
        await Admin.UntilAsync(Degraded, reply => (int)reply.Json["total"]! == 0);

        await Task.WhenAll(cluster.Cluster[2].KillAsync(), cluster.Cluster[3].KillAsync());
        JsonNode alone = await Admin.OkAsync(Describe);
        await Admin.UntilAsync(Degraded, reply => (int)reply.Json["total"]! == 1);
        await cluster.Cluster.HealAsync(ApiClient.Token);

        Assert.Equal(["unreachable", "unreachable"], ApiClient.Column(alone["replicas"], "role").Skip(1));
        Assert.Contains($"{idle["leader"]}", ApiClient.Column(alone["elections"], "leader"));
    }
}
