using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>
/// The release "broker" in the namespace "default". The cluster has no cert-manager, ExternalDNS or load balancer, so
/// this class creates the certificate and the DNS records that the chart requests.
/// </summary>
internal sealed class HelmRelease(KubernetesCluster cluster)
{
    public const string Bootstrap = "broker.default.svc.cluster.local:9092";

    public Administrator Admin { get; } = new(cluster.Launcher, cluster.Folder);

    /// <summary>Installs the chart and waits until its pods are ready.</summary>
    /// <param name="values">Each as <c>key=value</c>.</param>
    public async Task InstallAsync(params string[] values)
    {
        string all = string.Join(
            ',', ["image.repository=local/broker", "minReadySeconds=0", "resources.requests.cpu=100m", .. values]);

        // The copy differs only in that Helm keeps the jobs that succeed, and so their logs.
        await cluster.ShellAsync(
            """cp -rL "$1" chart; sed -i '/^kind: Job/,$ s/,hook-succeeded//' chart/templates/hooks.yaml""",
            Path.Combine(Tree.Root, "cluster-configs", "helm", "broker"));
        await Admin.CreateSecretsAsync(await CertificateNamesAsync(all));
        await cluster.ShellAsync(
            """
            kubectl create secret generic broker-tls --from-file=secrets/ca.crt \
                --from-file=tls.crt=secrets/broker-1.pem --from-file=tls.key=secrets/broker-1.pem
            kubectl create secret generic broker-admin --from-file=password=secrets/admin.password
            helm install broker ./chart --set "$1"
            kubectl rollout status statefulset/broker --timeout 5m
            """,
            all);
        await WaitForServicesAsync();
        await PublishNamesAsync();
    }

    /// <summary>kube-proxy refuses connections to a Service until it has seen a ready pod.</summary>
    public Task WaitForServicesAsync() => cluster.ShellAsync("""
        addresses=$(kubectl get services -o 'jsonpath={range .items[*]}{.spec.clusterIP}/{.spec.ports[0].port} {end}')
        for address in $addresses; do
            [[ $address == None/* ]] || timeout 60 bash -c "until : <>/dev/tcp/$address; do sleep 0.1; done"
        done
        """);

    /// <summary>Returns when the hooks have ended. Throws if one fails.</summary>
    public Task UpgradeAsync(params string[] values) =>
        cluster.ShellAsync("helm upgrade broker ./chart --reuse-values --set $1", string.Join(',', values));

    /// <summary>The output of a hook's last job. It is also logged, because assertions truncate it.</summary>
    public async Task<string> HookLogAsync(string name)
    {
        string log = await cluster.ShellAsync("kubectl logs job/broker-$1", name);
        TestContext.Current.TestOutputHelper!.WriteLine($"{name}: {log}");
        return log;
    }

    private async Task<string> CertificateNamesAsync(string values)
    {
        string names = await cluster.ShellAsync(
            """
            helm template broker ./chart --set "$1,security.enabled=true,security.certManager.enabled=true" \
                -s templates/certificate.yaml \
                | kubectl label --local -f - unused= -o 'jsonpath={.spec.dnsNames[*]}'
            """,
            values);
        return names.Trim().Replace(' ', ',');
    }

    // A Service's cluster address takes the place of its load balancer.
    private async Task PublishNamesAsync()
    {
        JsonNode node = (await cluster.ListAsync("nodes"))[0]["status"]!["addresses"]![0]!["address"]!;
        IEnumerable<string> records =
            from service in await cluster.ListAsync("services")
            let name = service["metadata"]!["annotations"]?["external-dns.alpha.kubernetes.io/hostname"]
            where name is not null
            let address = (string?)service["spec"]!["type"] == "NodePort" ? node : service["spec"]!["clusterIP"]
            select $"{address} {name}";
        await cluster.ShellAsync("""echo "$1" >>/etc/hosts""", string.Join('\n', records));
    }
}
