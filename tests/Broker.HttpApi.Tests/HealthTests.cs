using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests;

[Trait("Tier", "Default")]
public sealed class HealthTests
{
    [Fact]
    public async Task A_monitoring_user_gets_the_true_status_without_topic_names()
    {
        await using var cluster = new SecureApiCluster();
        await cluster.InitializeAsync();
        await cluster.Admin.OkAsync("POST topics", "{'name':'mirrored','partitions':3,'replicationFactor':2}");
        await cluster.Admin.CreateAsync("orders");
        await cluster.Admin.OkAsync(
            "POST acls",
            "{'acls':[{'principal':'Role:monitor','operation':'Describe','resourceType':'Cluster',"
            + "'resourceName':'kafka-cluster'}]}");
        ApiClient monitor = cluster.WithToken("monitor");

        Reply named = await cluster.Admin.UntilAsync("GET health", IsHealthy);
        Assert.Equal(0, (int)named.Json["problemCount"]!);
        Assert.EndsWith(": mirrored", CauseOf(named.Json["warnings"], "two_replicas"));
        Reply counted = await monitor.UntilAsync("GET health", IsHealthy);
        Assert.EndsWith(": 1 that you may not describe", CauseOf(counted.Json["warnings"], "two_replicas"));

        Reply blocked = await monitor.UntilAsync("GET can-stop?brokers=1", each => each.Text.Contains("2 partition"));
        Assert.False((bool)blocked.Json["canStop"]!);
        Assert.DoesNotMatch("mirrored|orders", blocked.Text);
        Assert.Contains("mirrored/0", $"{await cluster.Admin.OkAsync("GET can-stop?brokers=1,2")}");
        (await monitor.SendAsync("GET can-stop?brokers=9")).Problem(404);
        (await monitor.SendAsync("GET can-stop?brokers=1,x")).Problem(400);
        (await monitor.SendAsync("GET can-stop")).Problem(400);
        (await cluster.WithToken("stranger").SendAsync("GET can-stop?brokers=1")).Problem(403);
        (await cluster.WithToken("stranger").SendAsync("GET health")).Problem(403);

        // Three brokers cannot drain a topic with three replicas.
        JsonNode plan = await monitor.OkAsync("GET brokers/1/drain");
        Assert.Equal((3, 2), ((int)plan["replicasLeft"]!, (int)plan["plannedMoves"]!));
        Assert.StartsWith("a partition has replicas on", $"{plan["obstacle"]}");
        Assert.DoesNotMatch("mirrored|orders", $"{plan}");
        (await monitor.SendAsync("PUT brokers/1/drain")).Problem(403);
        (await cluster.Admin.SendAsync("PUT brokers/1/drain")).Problem(400);
        (await cluster.Admin.SendAsync("GET brokers/9/drain")).Problem(404);
        Assert.Equal(204, (await cluster.Admin.SendAsync("DELETE brokers/1/drain")).Status);

        await cluster.Cluster[3].KillAsync();
        Reply outage = await monitor.UntilAsync(
            "GET health",
            reply => reply.Text.Contains("without a leader: 2") && reply.Text.Contains("faulty replica: 1")
                && reply.Text.Contains("broker 3 is down"));
        Assert.Equal("unhealthy", $"{outage.Json["status"]}");
        Assert.DoesNotMatch("mirrored|orders", outage.Text);

        // Without a metadata majority, the last replica serves reads but is no leader.
        await cluster.Cluster[2].KillAsync();
        await cluster.Admin.UntilAsync("GET health", reply => reply.Text.Contains("metadata quorum lost")
            && Column(reply.Json["problems"], "cause").Count(cause => cause.Contains("has no leader")) == 4
            && Column(reply.Json["problems"], "condition").ToHashSet()
                .IsSupersetOf(["broker_down", "quorum_lost", "partition_offline"]));
        await cluster.Admin.UntilAsync("GET topics", reply => reply.Text.Contains("\"leaderless\":3"));
        Assert.Equal("ready\n", (await cluster.Api.SendAsync("GET /health/ready")).Text);

        await cluster.Cluster[1].KillAsync();
        cluster.Cluster[1].Start();
        Reply starting = await cluster.Api.SendAsync("GET /health/ready");
        Assert.Equal(503, starting.Status);
        Assert.Matches("^not ready\n.*majority of the metadata voters\n$", starting.Text);
    }

    private static bool IsHealthy(Reply reply) => reply.Status == 200 && $"{reply.Json["status"]}" == "healthy";

    private static string CauseOf(JsonNode? findings, string condition) =>
        $"{findings!.AsArray().Single(finding => $"{finding!["condition"]}" == condition)!["cause"]}";
}
