using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>Runs what <c>scripts/check-deployment</c> renders from the chart, on real brokers.</summary>
[Trait("Tier", "Full")]
public sealed class HelmChartTests
{
    private const string StatefulSet = "apis-apps-v1-namespaces-default-statefulsets-broker";

    [Fact]
    public async Task The_pods_form_a_cluster_that_outside_clients_and_browsers_reach()
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var release = new HelmRelease(network, await RenderAsync(network, "helm.json"));
        await release.InstallAsync(pods: 4);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(release.UntilReadyAsync));

        Assert.Equal(
            Enumerable.Range(0, 4).Select(id => $"broker-{id}.outside.test:9094 zone-{id}"),
            await BrokersAsync(release, "broker-0.outside.test:9094"));
        Assert.Equal("hello\n", await release.Deployment.AsAdminAsync("broker-1.outside.test:9094", """
            "$1" topic create outside -b $2 --command-config "$3" >/dev/null
            echo hello | kcat -P -F "$3" -b $2 -t outside
            kcat -CEq -c1 -F "$3" -b $2 -t outside
            """));
        Assert.Contains("User:admin", await network.Client.ShellAsync(
            """curl -fsS --noproxy '*' --cacert "$1/ca.crt" -u "admin:$(cat "$1/admin.password")" $2""",
            release.Deployment.Secret(""),
            "https://broker-console.default.svc:8080/api/v1/session"));
        await release.Deployment.VerifyAsync(failures: 1);
    }

    [Fact]
    public async Task The_hooks_remove_a_broker_safely_and_finalize()
    {
        using HostNetwork network = await HostNetwork.CreateAsync();
        using var release = new HelmRelease(network, await RenderAsync(network, "helm-hooks.json"));
        Task<string> RunAsync(string command) => release.Deployment.AsAdminAsync(
            HelmRelease.Service + ":9092", $"""echo hello | "$1" {command} -b $2 --command-config "$3" """);
        await release.InstallAsync(pods: 4);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(release.UntilReadyAsync));
        Assert.Equal(
            Enumerable.Range(0, 4).Select(id => $"broker-{id}.outside.test:{31091 + id} zone-{id}"),
            await AdvertisedAsync(release, RunAsync));
        await RunAsync("topic create kept --partitions 4");
        await RunAsync("produce kept");
        await RunAsync("topic create wide --partitions 1 --replication-factor 4");
        await RunAsync("cluster voters replace 2 3");
        Assert.Contains("No broker is being removed", await release.RunHookAsync("drain"));

        // The fifth pod was never scheduled.
        release.SetObject(StatefulSet + "-scale", """{"spec":{"replicas":5},"status":{"replicas":4}}""");
        var refused = await Assert.ThrowsAsync<StockClientException>(() => release.RunHookAsync("drain"));
        Assert.Contains("wide/0", refused.Message);
        await RunAsync("topic delete wide");
        await release.RunHookAsync("drain");

        JsonNode quorum = JsonNode.Parse(await RunAsync("cluster voters list --format json"))!;
        Assert.Equal([0, 1, 2], quorum["voters"]!.AsArray().Select(voter => (int)voter!["id"]!).Order());
        Task<string> unregistering = release.RunHookAsync("unregister");
        await release.Deployment[3].StopAsync();
        Assert.Contains("unregistered broker 3", await unregistering);

        release.SetObject(StatefulSet, """
            {"metadata":{"generation":2},"status":{"observedGeneration":2,"readyReplicas":3,"updatedReplicas":3}}
            """);
        Assert.Contains("is now at feature level", await release.RunHookAsync("finalize"));
        Assert.Equal("hello\n", await release.Deployment.AsAdminAsync(
            HelmRelease.Service + ":9092", """kcat -CEq -c1 -F "$3" -b $2 -t kept"""));
    }

    private static async Task<JsonArray> RenderAsync(HostNetwork network, string name) =>
        (await SampleDeployment.RenderAsync(network, name)).AsArray();

    private static async Task<IEnumerable<string>> BrokersAsync(HelmRelease release, string address)
    {
        string status = await release.Deployment.AsAdminAsync(
            address, """ "$1" cluster status --format json -b $2 --command-config "$3" """);
        return JsonNode.Parse(status)!["brokers"]!.AsArray().Select(each => $"{each!["address"]} {each["rack"]}");
    }

    // Nothing forwards the node ports here, so only the bootstrap connection works.
    private static async Task<IEnumerable<string>> AdvertisedAsync(HelmRelease release, Func<string, Task<string>> run)
    {
        JsonNode status = JsonNode.Parse(await run("cluster status --format json"))!;
        JsonNode metadata = JsonNode.Parse(
            await release.Deployment.AsAdminAsync("broker-0.outside.test:9094", """kcat -LJ -F "$3" -b $2"""))!;
        return metadata["brokers"]!.AsArray().OrderBy(each => (int)each!["id"]!).Zip(
            status["brokers"]!.AsArray(), (outside, inside) => $"{outside!["name"]} {inside!["rack"]}");
    }
}
