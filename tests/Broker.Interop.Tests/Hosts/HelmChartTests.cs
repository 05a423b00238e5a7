using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>Installs the chart on Kubernetes, with one broker per node. A fourth broker is an observer.</summary>
[Trait("Tier", "Full")]
public sealed class HelmChartTests
{
    private const string External = "external.enabled=true,external.domain=outside.test";

    [Fact]
    public async Task The_pods_form_a_cluster_that_outside_clients_and_browsers_reach()
    {
        await using KubernetesCluster cluster = await KubernetesCluster.StartAsync();
        var release = new HelmRelease(cluster);
        await release.InstallAsync("replicas=4", External, "console.enabled=true", "config.log.retention.ms=86400000");

        string[] zones = await ZonesAsync(cluster);
        Assert.Equal(
            zones.Select((zone, id) => $"broker-{id}.outside.test:9094 {zone}"),
            await BrokersAsync(release, "broker.outside.test:9094"));
        Assert.Equal("hello\n", await release.Admin.RunAsync("broker-1.outside.test:9094", """
            "$1" topic create outside -b $2 --command-config "$3" >/dev/null
            echo hello | kcat -P -F "$3" -b $2 -t outside
            kcat -CEq -c1 -m30 -F "$3" -b $2 -t outside
            """));
        Assert.Contains("User:admin", await cluster.ShellAsync(
            """curl -fsS --noproxy '*' --cacert secrets/ca.crt -u "admin:$(cat secrets/admin.password)" $1""",
            "https://broker-console.default.svc:8080/api/v1/session"));

        await cluster.ShellAsync("""
            echo 'topics: [{ name: declared }]' >setup.yaml
            helm upgrade broker ./chart --reuse-values --set-file setup.file=setup.yaml
            """);
        Assert.Contains("declared", await release.HookLogAsync("setup"));

        // The broker is killed, and its pod cannot be scheduled again.
        await release.Admin.VerifyAsync("broker-3.broker-pods.default.svc.cluster.local:9092", () =>
            cluster.ShellAsync("""
                kubectl cordon -l kubernetes.io/hostname
                kubectl exec broker-0 -- prlimit --pid 1 --cpu=0 || [ $? = 137 ]
                kubectl delete pod broker-0
                """));
    }

    [Fact]
    public async Task The_hooks_remove_a_broker_safely_and_finalize()
    {
        await using KubernetesCluster cluster = await KubernetesCluster.StartAsync();
        var release = new HelmRelease(cluster);
        Task<string> RunAsync(string command) => release.Admin.RunAsync(
            HelmRelease.Bootstrap, $"""echo hello | "$1" {command} -b $2 --command-config "$3" """);
        await release.InstallAsync(
            "replicas=4",
            External,
            "external.type=NodePort",
            "rack.from=node",
            "config.listener.name.http.ssl.client.auth=required",
            "config.principal.prefix.enable=true",
            "config.metadata.founding.level=13");
        string[] zones = await ZonesAsync(cluster);
        Assert.Equal(
            zones.Select((zone, id) => $"broker-{id}.outside.test:{31091 + id} {zone}"),
            await BrokersAsync(release, "broker.outside.test:31090"));
        await RunAsync("topic create kept --partitions 4");
        await RunAsync("produce kept");
        await RunAsync("topic create wide --partitions 1 --replication-factor 4");
        await RunAsync("cluster voters replace 2 3");
        await cluster.ShellAsync("helm rollback broker 1");
        Assert.Contains("No broker is being removed", await release.HookLogAsync("drain"));

        // No node is left for the fifth pod.
        await release.UpgradeAsync("replicas=5");
        await Assert.ThrowsAsync<StockClientException>(() => release.UpgradeAsync("replicas=3"));
        Assert.Contains("wide/0", await release.HookLogAsync("drain"));
        Assert.Equal(5, (int)Assert.Single(await cluster.ListAsync("statefulsets"))["spec"]!["replicas"]!);
        await RunAsync("topic delete wide");
        await release.UpgradeAsync("replicas=3");

        JsonNode quorum = JsonNode.Parse(await RunAsync("cluster voters list --format json"))!;
        Assert.Equal([0, 1, 2], quorum["voters"]!.AsArray().Select(voter => (int)voter!["id"]!).Order());
        Assert.Contains("unregistered broker 3", await release.HookLogAsync("unregister"));

        await release.UpgradeAsync("hooks.finalize=true", "config.log.retention.hours=72");
        string finalized = await release.HookLogAsync("finalize");
        Assert.Contains("Waiting for the rolling update", finalized);
        Assert.Contains("is now at feature level", finalized);
        Assert.Equal("hello\n", await release.Admin.RunAsync(
            "broker.outside.test:31090", """kcat -CEq -c1 -m30 -F "$3" -b $2 -t kept"""));
    }

    [Fact]
    public async Task The_sample_chaos_scenario_passes_and_each_fault_has_an_effect()
    {
        await using KubernetesCluster cluster = await KubernetesCluster.StartAsync();
        await new HelmRelease(cluster).InstallAsync();

        string output = await cluster.ShellAsync(
            """
            RELEASE=broker NAMESPACE=default broker chaos verify -b $1 --profile secrets/admin.properties \
                --scenario "$2" --format json
            """,
            HelmRelease.Bootstrap,
            Path.Combine(Tree.Root, "cluster-configs", "chaos", "kubernetes.yaml"));

        TestContext.Current.TestOutputHelper!.WriteLine(output);
        JsonNode verdict = JsonNode.Parse(output)!;
        Assert.True((bool)verdict["valid"]!);
        Assert.Equal(6, verdict["injections"]!.AsArray().Count);
        Assert.All(verdict["injections"]!.AsArray(), injection => Assert.NotEmpty(injection!["effects"]!.AsArray()));

        // The last fault ended a broker with SIGKILL, not with a controlled shutdown.
        Assert.Contains("137", await cluster.ShellAsync(
            "kubectl get pods -o 'jsonpath={..lastState.terminated.exitCode}'"));
    }

    [Fact]
    public async Task A_release_with_empty_volumes_and_another_user_id_is_restored_and_its_pods_restart()
    {
        await using KubernetesCluster cluster = await KubernetesCluster.StartAsync();
        var release = new HelmRelease(cluster);
        await cluster.ShellAsync("install -d -o 1000680000 -g 0 bucket");
        await release.InstallAsync(
            "runAs.user=1000680000,runAs.group=0",
            "config.remote.storage.url=file:///bucket",
            "extraEnv[0].name=BROKER__BACKUP_INTERVAL_MS,extraEnv[0].value=01000",
            $"extraVolumes[0].name=bucket,extraVolumes[0].hostPath.path={cluster.Folder}/bucket",
            "extraVolumeMounts[0].name=bucket,extraVolumeMounts[0].mountPath=/bucket");
        await release.Admin.RunAsync(HelmRelease.Bootstrap, """
            "$1" topic create kept -b $2 --command-config "$3"
            echo hello | kcat -P -F "$3" -b $2 -t kept
            """);

        // Another data.dir stands for new volumes. Without claims, the restore does not wait for the old cluster.
        await cluster.ShellAsync("""
            latest() { echo $((10#0$(ls bucket/backup/points | tail -n 1))); }
            wanted=$(($(latest) + 2))
            until [ "$(latest)" -ge $wanted ]; do sleep 0.2; done
            helm get values broker -o json >values.json
            helm uninstall broker
            kubectl delete pods --all --grace-period=1
            rm bucket/owner/claims/*
            helm install broker ./chart -f values.json --set restore.enabled=true,config.data.dir=/var/lib/broker/new
            kubectl rollout status statefulset/broker --timeout 5m
            """);
        await release.WaitForServicesAsync();
        Assert.Equal("hello\n", await release.Admin.RunAsync(
            HelmRelease.Bootstrap, """kcat -CEq -c1 -m30 -F "$3" -b $2 -t kept"""));

        Assert.Contains("Nothing to restore", await cluster.ShellAsync("""
            kubectl delete pod broker-0
            kubectl wait --for create pod/broker-0 --timeout 5m
            kubectl wait --for condition=Ready pod/broker-0 --timeout 5m
            kubectl logs broker-0 -c restore
            """));
    }

    [Fact]
    public async Task A_second_release_is_a_standby_and_takes_over()
    {
        await using KubernetesCluster cluster = await KubernetesCluster.StartAsync();
        await cluster.ShellAsync("install -d -o 1654 -g 1654 bucket");
        await new HelmRelease(cluster).InstallAsync(
            "site.name=east,replicas=1,voters=1,security.enabled=false,config.remote.storage.url=file:///bucket",
            $"extraVolumes[0].name=bucket,extraVolumes[0].hostPath.path={cluster.Folder}/bucket",
            "extraVolumeMounts[0].name=bucket,extraVolumeMounts[0].mountPath=/bucket");

        string output = await cluster.ShellAsync("""
            site() { kubectl exec west-0 -- broker site "$@" --config /etc/broker/broker.json; }
            kubectl exec broker-0 -- sh -c 'broker topic create kept && echo hello | broker produce kept'
            helm get values broker -o json >values.json
            helm install west ./chart -f values.json --set site.name=west,site.standby=true,hooks.finalize=true
            kubectl rollout status statefulset/west --timeout 5m
            until site status; do sleep 1; done
            site switch --to west --yes
            kubectl exec west-0 -- broker consume kept --from beginning --until-end

            pods=$(kubectl get pods broker-0 west-0 -o 'jsonpath={..uid}')
            helm upgrade broker ./chart --reuse-values --set site.standby=true
            helm upgrade west ./chart --reuse-values --set site.standby=false
            until site status; do sleep 1; done
            [ "$pods" != "$(kubectl get pods broker-0 west-0 -o 'jsonpath={..uid}')" ] || echo same pods
            """);

        Assert.Matches(@"(?s)Site 'west' has taken over.*\nhello\n.*east +0 +ready.*same pods", output);
    }

    /// <summary>The zone of each pod's node, by broker id.</summary>
    private static async Task<string[]> ZonesAsync(KubernetesCluster cluster)
    {
        JsonNode[] pods = await cluster.ListAsync("pods");
        string[] zones = [.. pods.Select(pod => "zone-" + $"{pod["spec"]!["nodeName"]}"["node-".Length..])];
        Assert.Equal(["zone-0", "zone-1", "zone-2", "zone-3"], zones.Order());
        return zones;
    }

    private static async Task<IEnumerable<string>> BrokersAsync(HelmRelease release, string address)
    {
        string status = await release.Admin.RunAsync(
            address, """ "$1" cluster status --format json -b $2 --command-config "$3" """);
        return JsonNode.Parse(status)!["brokers"]!.AsArray().Select(each => $"{each!["address"]} {each["rack"]}");
    }
}
