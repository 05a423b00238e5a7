using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>Runs the brokers of a production sample, each on its own host. Only directories are changed.</summary>
internal sealed class SampleDeployment(HostNetwork network) : IDisposable
{
    private const string Password = "initial-admin-password";

    private readonly List<BrokerProcess> _brokers = [];

    public BrokerProcess this[int index] => _brokers[index];

    /// <summary>One of the files that <c>scripts/check-deployment</c> renders.</summary>
    public static async Task<JsonNode> RenderAsync(HostNetwork network, string name)
    {
        Requires.Installed("need_deployment_tools");
        string script = Path.Combine(Tree.Root, "scripts", "check-deployment");
        await ChildProcess.RunAsync(script, [network.Folder], "", TimeSpan.FromMinutes(10));
        return JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(network.Folder, name)))!;
    }

    public string Secret(string name) => Path.Combine(network.Folder, "secrets", name);

    /// <param name="hosts">For each certificate, its comma-separated names.</param>
    public async Task CreateSecretsAsync(params IEnumerable<string> hosts)
    {
        await network.Client.RunAsync(
            [Tree.Executable, "tls", "create", Secret(""), .. hosts.Select(host => $"--broker={host}")]);
        await File.WriteAllTextAsync(Secret("admin.password"), Password + "\n");
        await File.WriteAllTextAsync(
            Secret("admin.properties"),
            $"""
            security.protocol=SASL_SSL
            ssl.ca.location={Secret("ca.crt")}
            sasl.mechanism=SCRAM-SHA-512
            sasl.username=admin
            sasl.password={Password}
            """);
    }

    /// <summary>Runs a script whose arguments are the executable, the address and the admin's profile.</summary>
    public Task<string> AsAdminAsync(string address, string script) =>
        network.Client.ShellAsync(script, Tree.Executable, address, Secret("admin.properties"));

    /// <param name="files">The contents of the host's secrets and <c>broker.json</c>, if it has one, by name.</param>
    /// <param name="environment">Variables as <c>NAME=value</c>, then any command that wraps the broker.</param>
    public async Task StartAsync(string host, Dictionary<string, string> files, params string[] environment)
    {
        string root = Directory.CreateDirectory(Path.Combine(network.Folder, host)).FullName;
        string Relocate(string text) => text
            .Replace("/etc/broker", root, StringComparison.Ordinal)
            .Replace("/run/secrets", root, StringComparison.Ordinal)
            .Replace("/var/lib/broker", root, StringComparison.Ordinal);

        foreach ((string name, string content) in files)
            await File.WriteAllTextAsync(Path.Combine(root, name), Relocate(content));
        string? config = files.ContainsKey("broker.json") ? Path.Combine(root, "broker.json") : null;
        _brokers.Add(new BrokerProcess(_brokers.Count, config, $"{host}:9092", $"{host}:8080")
        {
            Launcher = [.. (await network.AddAsync(host)).Launcher, "env", .. environment.Select(Relocate)],
        });
        _brokers[^1].Start();
    }

    /// <returns>The administrator's connection profile.</returns>
    public async Task<string> WaitUntilReadyAsync()
    {
        foreach (BrokerProcess broker in _brokers)
            await Deadline.UntilAsync($"{broker.Http} to be ready", ChildProcess.Limit, () => IsReadyAsync(broker));

        return Secret("admin.properties");
    }

    /// <summary>Only the administrator gets in, and its record survives the loss of some brokers.</summary>
    public async Task VerifyAsync(int failures)
    {
        await WaitUntilReadyAsync();
        Task<string> RunAsync(string script) => AsAdminAsync(_brokers[^1].Client, script);

        await RunAsync("""
            "$1" topic create t -b $2 --command-config "$3"
            echo hello | kcat -P -F "$3" -b $2 -t t
            """);
        await Assert.ThrowsAsync<StockClientException>(() => RunAsync("kcat -L -m1 -b $2"));
        var refused = await Assert.ThrowsAsync<StockClientException>(
            () => RunAsync("""kcat -L -m3 -F "$3" -X sasl.password=wrong -b $2"""));
        Assert.Contains("authentication", refused.Message, StringComparison.OrdinalIgnoreCase);

        foreach (BrokerProcess broker in _brokers.Take(failures))
            await broker.KillAsync();
        Assert.Equal("hello\n", await RunAsync("""kcat -CEq -c1 -m30 -F "$3" -b $2 -t t"""));
    }

    public void Dispose() => _brokers.ForEach(broker => broker.Dispose());

    private async Task<bool> IsReadyAsync(BrokerProcess broker)
    {
        Assert.All(_brokers, each => Assert.True(each.IsRunning, each.Printed));
        return "yes\n" == await network.Client.ShellAsync(
            """curl -fs --noproxy '*' --cacert "$1" https://$2/health/ready >/dev/null && echo yes || sleep 0.5""",
            Secret("ca.crt"),
            broker.Http);
    }
}
