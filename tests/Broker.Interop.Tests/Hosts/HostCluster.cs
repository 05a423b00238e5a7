using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;

namespace Broker.Interop.Tests.Hosts;

/// <summary>
/// Broker processes on the hosts of a <see cref="HostNetwork"/>, configured as an operator would: wildcard binds, the
/// standard ports, host names, and no advertised addresses. Brokers 1 to 3 are the metadata voters.
/// </summary>
/// <param name="configure">Changes each broker's configuration.</param>
internal sealed class HostCluster(HostNetwork network, Action<JsonObject>? configure = null) : IDisposable
{
    private const int Voters = 3;

    private readonly SortedDictionary<int, BrokerProcess> _brokers = [];
    private readonly Dictionary<int, string> _hosts = [];

    public BrokerProcess this[int id] => _brokers[id];

    public string Bootstrap => string.Join(',', _brokers.Values.Select(broker => broker.Client));

    public string HostOf(int id) => _hosts.GetValueOrDefault(id, $"broker-{id}");

    public string DataOf(int id) => Path.Combine(network.Folder, $"data-{id}");

    public async Task StartAsync(int count = Voters)
    {
        for (int id = 1; id <= count; id++)
            await StartOnNewHostAsync(id, HostOf(id));
        await WaitUntilReadyAsync();
    }

    /// <summary>Starts a broker, with any data it has, on a new host. No other broker's file is updated.</summary>
    public async Task StartOnNewHostAsync(int id, string name)
    {
        _brokers.GetValueOrDefault(id)?.Dispose();
        _brokers.Remove(id);
        _hosts[id] = name;
        NetworkNamespace host = await network.AddAsync(name);
        var settings = new JsonObject
        {
            ["broker.id"] = id,
            ["data.dir"] = DataOf(id),
            ["listeners.client.bind"] = "0.0.0.0:9092",
            ["http.bind"] = "[::]:8080",
            ["allow.insecure.listeners"] = true,
            ["metadata.voters"] = string.Join(',', Enumerable.Range(1, Voters).Select(n => $"{n}@{HostOf(n)}:9192")),
        };
        configure?.Invoke(settings);
        string path = Path.Combine(network.Folder, $"broker-{id}.json");
        await File.WriteAllTextAsync(path, settings.ToJsonString());
        _brokers[id] = new BrokerProcess(id, path, $"{name}:9092", $"{name}:8080") { Launcher = host.Launcher };
        _brokers[id].Start();
    }

    /// <summary>Runs a <c>broker</c> command against the cluster from the client host.</summary>
    public Task<string> RunAsync(params string[] arguments) =>
        network.Client.RunAsync([Tree.Executable, .. arguments, "-b", Bootstrap]);

    /// <summary>The whole HTTP response, status line included; empty if the broker cannot be reached.</summary>
    public Task<string> GetAsync(int id, string path) => network.Client.ShellAsync(
        """{ printf 'GET %s HTTP/1.0\r\n\r\n' "$2" >&3; cat <&3; } 3<>"/dev/tcp/$1/8080" || sleep 0.2""",
        HostOf(id),
        path);

    public async Task WaitUntilReadyAsync()
    {
        foreach (int id in _brokers.Keys)
        {
            await UntilAsync($"broker {id} to be ready", async () => this[id].IsRunning
                ? (await GetAsync(id, "/health/ready")).StartsWith("HTTP/1.1 200", StringComparison.Ordinal)
                : throw new InvalidOperationException($"Broker {id} exited:\n{this[id].Printed}"));
        }
    }

    /// <summary>Waits for a condition; a timeout includes the brokers' logs.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        try
        {
            await Deadline.UntilAsync(what, ChildProcess.Limit, condition);
        }
        catch (TimeoutException timeout)
        {
            IEnumerable<string> logs = _brokers.Values.Select(broker => $"\nbroker {broker.Id}:\n{broker.Printed}");
            throw new TimeoutException(timeout.Message + string.Concat(logs), timeout);
        }
    }

    public void Dispose() => BrokerProcess.DisposeAll([.. _brokers.Values]);
}
