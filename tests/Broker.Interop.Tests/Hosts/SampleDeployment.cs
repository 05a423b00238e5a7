using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>Runs the brokers of a production sample, each on its own host. Only directories are changed.</summary>
internal sealed class SampleDeployment(HostNetwork network) : IDisposable
{
    private readonly Administrator _admin = new(network.Client.Launcher, network.Folder);
    private readonly List<BrokerProcess> _brokers = [];

    /// <summary>One of the files that <c>scripts/check-deployment</c> renders.</summary>
    public static async Task<JsonNode> RenderAsync(HostNetwork network, string name)
    {
        Requires.Installed("need_deployment_tools");
        string script = Path.Combine(Tree.Root, "scripts", "check-deployment");
        await ChildProcess.RunAsync(script, [network.Folder], "", TimeSpan.FromMinutes(10));
        return JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(network.Folder, name)))!;
    }

    public string Secret(string name) => _admin.Secret(name);

    /// <inheritdoc cref="Administrator.CreateSecretsAsync"/>
    public Task CreateSecretsAsync(IEnumerable<string> hosts) => _admin.CreateSecretsAsync(hosts);

    /// <param name="files">The contents of the host's secrets and <c>broker.json</c>, if it has one, by name.</param>
    /// <param name="environment">Variables as <c>NAME=value</c>.</param>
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

    /// <summary>Kills a host's broker for good.</summary>
    public async Task LoseAsync(string host)
    {
        BrokerProcess broker = _brokers.Single(each => each.Client == $"{host}:9092");
        await broker.KillAsync();
        _brokers.Remove(broker);
        broker.Dispose();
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
        await _admin.VerifyAsync(_brokers[^1].Client, async () =>
        {
            foreach (BrokerProcess broker in _brokers.Take(failures))
                await broker.KillAsync();
        });
    }

    public void Dispose() => BrokerProcess.DisposeAll(_brokers);

    private async Task<bool> IsReadyAsync(BrokerProcess broker)
    {
        Assert.All(_brokers, each => Assert.True(each.IsRunning, each.Printed));
        return "yes\n" == await network.Client.ShellAsync(
            """curl -fs --noproxy '*' --cacert "$1" https://$2/health/ready >/dev/null && echo yes || sleep 0.5""",
            Secret("ca.crt"),
            broker.Http);
    }
}
