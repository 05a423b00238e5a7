using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>
/// Does for the rendered chart what Kubernetes would: runs its containers with their commands and variables, resolves
/// its names, and serves the API objects that a test sets. The release is "broker", in the namespace "default".
/// </summary>
internal sealed class HelmRelease(HostNetwork network, JsonArray objects) : IDisposable
{
    public const string Service = "broker.default.svc.cluster.local";

    private const string Domain = "broker-pods.default.svc.cluster.local";
    private const string ApiHost = "kubernetes.default.svc";

    private Process? _api;

    public SampleDeployment Deployment { get; } = new(network);

    private string Folder => Deployment.Secret("");

    private JsonNode Pod => Find("StatefulSet", "broker")["spec"]!["template"]!["spec"]!;

    public static string HostOf(int index) => $"broker-{index}.{Domain}";

    public JsonNode Find(string kind, string name) =>
        objects.Single(each => $"{each?["kind"]}" == kind && $"{each!["metadata"]!["name"]}" == name)!;

    /// <summary>Starts the pods, with a certificate for the names that the chart asks cert-manager for.</summary>
    public async Task InstallAsync(int pods)
    {
        JsonArray names = Find("Certificate", "broker")["spec"]!["dnsNames"]!.AsArray();
        await Deployment.CreateSecretsAsync(string.Join(',', names.GetValues<string>()), ApiHost);
        File.CreateSymbolicLink(Deployment.Secret("broker"), Tree.Executable);
        await File.WriteAllTextAsync(Deployment.Secret("token"), "token");
        _api = (await network.AddAsync(ApiHost)).Start(
            "python3", Path.Combine(Tree.Suite, "python", "kubernetes_api.py"), Folder, Folder + "/broker-2.pem");
        _api.BeginErrorReadLine();
        Assert.Equal("listening", await _api.StandardOutput.ReadLineAsync());
        for (int index = 0; index < pods; index++)
            await StartPodAsync(index);
        network.AddAlias(Service, HostOf(0));
        network.AddAlias("broker-console.default.svc", HostOf(0));
    }

    /// <param name="path">An API path, with - for /.</param>
    public void SetObject(string path, string json) => File.WriteAllText(Deployment.Secret(path + ".json"), json);

    /// <summary>Waits for the readiness probe, which like the kubelet has no certificate and verifies none.</summary>
    public Task UntilReadyAsync(int index)
    {
        JsonNode probe = Pod["containers"]![0]!["readinessProbe"]!["httpGet"]!;
        string url = $"{probe["scheme"]}://{HostOf(index)}:{probe["port"]}{probe["path"]}";
        return Deadline.UntilAsync(url, ChildProcess.Limit, async () =>
        {
            Assert.True(Deployment[index].IsRunning, Deployment[index].Printed);
            return await network.Client.ShellAsync("curl -fsk --noproxy '*' $1 || sleep 0.5", url) == "ready\n";
        });
    }

    /// <summary>Runs a hook's job to its end, and returns its output. Throws if it fails.</summary>
    public Task<string> RunHookAsync(string name) =>
        RunAsync(Find("Job", "broker-" + name)["spec"]!["template"]!["spec"]!["containers"]![0]!, -1);

    public void Dispose()
    {
        Deployment.Dispose();
        _api?.Kill();
        _api?.Dispose();
    }

    private async Task StartPodAsync(int index)
    {
        string Read(string name) => File.ReadAllText(Deployment.Secret(name));
        SetObject($"api-v1-nodes-node{index}", $$"""
            {"metadata": {"labels": {"a": "b", "topology.kubernetes.io/zone": "zone-{{index}}"} } }
            """);
        foreach (JsonNode? container in Pod["initContainers"]?.AsArray() ?? [])
            await RunAsync(container!, index);

        // The executable follows the script, and so takes the place of its name.
        JsonNode broker = Pod["containers"]![0]!;
        await Deployment.StartAsync(
            HostOf(index),
            new()
            {
                ["broker.json"] = (string)Find("ConfigMap", "broker")["data"]!["broker.json"]!,
                ["tls.crt"] = Read("broker-1.pem"),
                ["tls.key"] = Read("broker-1.pem"),
                ["ca.crt"] = Read("ca.crt"),
                ["admin.password"] = Read("admin.password"),
            },
            [.. Variables(broker, index), .. broker["command"]?.AsArray().GetValues<string>().SkipLast(1) ?? []]);
        network.AddAlias($"broker-{index}.outside.test", HostOf(index));
    }

    private Task<string> RunAsync(JsonNode container, int index) => network.Client.RunAsync(
    [
        "env", .. Variables(container, index),
        .. container["command"]!.AsArray().GetValues<string>().Select(word => word
            .Replace("/var/run/secrets/kubernetes.io/serviceaccount", Folder, StringComparison.Ordinal)
            .Replace("/etc/broker", Folder, StringComparison.Ordinal)),
    ]);

    // Resolves field references and $(NAME) as the kubelet does.
    private string[] Variables(JsonNode container, int index)
    {
        Dictionary<string, string> fields = new()
        {
            ["metadata.labels['apps.kubernetes.io/pod-index']"] = $"{index}",
            ["metadata.labels['topology.kubernetes.io/zone']"] = $"zone-{index}",
            ["spec.nodeName"] = $"node{index}",
        };
        Dictionary<string, string> values = new()
        {
            ["PATH"] = $"{Folder}:{Environment.GetEnvironmentVariable("PATH")}",
            ["TMPDIR"] = Directory.CreateDirectory(Path.Combine(network.Folder, $"tmp{index}")).FullName,
        };
        foreach (JsonNode variable in container["env"]!.AsArray().OfType<JsonNode>())
        {
            values[$"{variable["name"]}"] = values.Aggregate(
                (string?)variable["value"] ?? fields[$"{variable["valueFrom"]!["fieldRef"]!["fieldPath"]}"],
                (text, earlier) => text.Replace($"$({earlier.Key})", earlier.Value, StringComparison.Ordinal));
        }

        return [.. values.Select(variable => $"{variable.Key}={variable.Value}")];
    }
}
