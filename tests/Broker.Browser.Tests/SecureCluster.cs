using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.NetworkInformation;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Client;
using Xunit;

namespace Broker.Browser.Tests;

/// <summary>Three broker processes with TLS, logins and ACLs. They start with the first test that needs them.</summary>
public sealed class SecureCluster : IDisposable
{
    public const string Admin = "admin";

    /// <summary>May see the cluster, and use the names that begin with <c>shop</c>.</summary>
    public const string User = "shop";

    public const string Password = "a-long-password";

    private const int Brokers = 3;
    private const int PortsPerBroker = 3;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("broker-console-secure-");
    private readonly Dictionary<int, Process> _running = [];
    private readonly ConcurrentQueue<string?> _printed = [];
    private readonly int _firstPort = FreePorts();
    private HttpClient? _client;
    private bool _hasUser;

    /// <summary>Has the administrator's credentials.</summary>
    public HttpClient Client => _client!;

    public ClientOptions ClientOptions => ClientOptions.For(EndpointOf(1, 0)) with
    {
        Tls = new() { CaFile = PathOf("ca.crt") },
        Sasl = new() { Username = Admin, Password = Password },
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public string AddressOf(int id) => $"https://{EndpointOf(id, 2)}/";

    /// <summary>Starts the brokers that are not running, and waits until all are ready.</summary>
    public async Task StartAsync()
    {
        _client ??= await CreateSecretsAsync();
        int[] stopped = [.. Enumerable.Range(1, Brokers).Except(_running.Keys)];
        foreach (int id in stopped)
        {
            File.WriteAllText(PathOf($"{id}.json"), ConfigurationOf(id).ToJsonString());
            _running[id] = Start("serve", "--config", PathOf($"{id}.json"));
        }

        foreach (int id in stopped is [] ? [] : _running.Keys.ToArray())
            await UntilAsync(id, "api/v1/cluster", reply => reply["brokers"]!.AsArray().Count == Brokers);
        if (stopped is not [])
            await UntilAsync(1, "api/v1/topics?internal=true&limit=1000", IsInSync);
        if (!_hasUser)
            await CreateUserAsync();
        _hasUser = true;

        static bool IsInSync(JsonNode topics) => topics["items"]!.AsArray()
            .All(topic => (int)topic!["leaderless"]! + (int)topic["underReplicated"]! == 0);
    }

    public void Kill(int id)
    {
        _running.Remove(id, out Process? process);
        process!.Kill();
        process.WaitForExit();
        process.Dispose();
    }

    public void Dispose()
    {
        foreach (int id in _running.Keys.ToArray())
            Kill(id);
        _client?.Dispose();
        _folder.Delete(recursive: true);
    }

    // Below the ephemeral range, so that no connection takes a killed broker's port. Chromium blocks none of these.
    private static int FreePorts()
    {
        const int Count = Brokers * PortsPerBroker;
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        return Enumerable.Range(4200 + (Environment.ProcessId % 70 * Count), 200)
            .First(first => used.All(each => each.Port - first is < 0 or >= Count));
    }

    private string EndpointOf(int id, int index) => $"127.0.0.1:{_firstPort + ((id - 1) * PortsPerBroker) + index}";

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    private JsonObject ConfigurationOf(int id) => new()
    {
        ["broker.id"] = id,
        ["data.dir"] = PathOf($"data-{id}"),
        ["listeners"] = new JsonObject
        {
            ["client"] = new JsonObject { ["bind"] = EndpointOf(id, 0), ["advertised"] = EndpointOf(id, 0) },
        },
        ["peer"] = new JsonObject { ["bind"] = EndpointOf(id, 1), ["advertised"] = EndpointOf(id, 1) },
        ["metadata.voters"] =
            new JsonArray([.. Enumerable.Range(1, Brokers).Select(at => (JsonNode)$"{at}@{EndpointOf(at, 1)}")]),
        ["http.bind"] = EndpointOf(id, 2),
        ["http.api.enable"] = true,
        ["http.ssl.enable"] = true,
        ["listener.security.protocol.map"] = "client:SASL_SSL",
        ["security.inter.broker.protocol"] = "SSL",
        ["ssl.keystore.location"] = PathOf($"broker-{id}.pem"),
        ["ssl.truststore.location"] = PathOf("ca.crt"),
        ["sasl.bootstrap.user"] = Admin,
        ["sasl.bootstrap.password.file"] = PathOf("admin.password"),
        ["authorizer.class.name"] = "StandardAuthorizer",
        ["super.users"] = $"User:{Admin}",
        ["min.insync.replicas"] = 2,
        ["offsets.topic.num.partitions"] = 3,
        ["transaction.state.log.num.partitions"] = 3,
        ["balancer.enable"] = false,
    };

    private Process Start(params string[] arguments)
    {
        Process process = Process.Start(new ProcessStartInfo(DevProcess.Executable, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        process.OutputDataReceived += (_, line) => _printed.Enqueue(line.Data);
        process.ErrorDataReceived += (_, line) => _printed.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private async Task<HttpClient> CreateSecretsAsync()
    {
        File.WriteAllText(PathOf("admin.password"), Password);
        using Process tls = Start(
            ["tls", "create", _folder.FullName, .. Enumerable.Repeat("--broker=127.0.0.1", Brokers)]);
        await tls.WaitForExitAsync(Token);
        Assert.True(tls.ExitCode == 0, string.Join('\n', _printed));

        X509ChainPolicy trust = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(PathOf("ca.crt"));
        HttpClient client = new(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } });
        client.DefaultRequestHeaders.Authorization =
            new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Admin}:{Password}")));
        return client;
    }

    private async Task CreateUserAsync()
    {
        string api = $"{AddressOf(1)}api/v1";
        object[] acls =
        [
            Grant("Describe", "Cluster", "kafka-cluster", "Literal"),
            Grant("All", "Topic", User), Grant("All", "Topic", $"exchange:{User}"), Grant("All", "Group", User),
            Grant("All", "TransactionalId", User),
        ];
        using var user = await Client.PutAsJsonAsync($"{api}/users/{User}", new { password = Password }, Token);
        using var granted = await Client.PostAsJsonAsync($"{api}/acls", new { acls }, Token);
        Assert.True(user.IsSuccessStatusCode, await user.Content.ReadAsStringAsync(Token));
        Assert.True(granted.IsSuccessStatusCode, await granted.Content.ReadAsStringAsync(Token));

        static object Grant(string operation, string resourceType, string resourceName, string match = "Prefixed") =>
            new { principal = $"User:{User}", operation, resourceType, resourceName, patternType = match };
    }

    private async Task UntilAsync(int id, string route, Func<JsonNode, bool> condition)
    {
        for (var waited = Stopwatch.StartNew(); !await HoldsAsync(); await Task.Delay(100, Token))
        {
            if (_running[id].HasExited || waited.Elapsed > TimeSpan.FromMinutes(3))
                Assert.Fail($"Broker {id} is not ready:\n{string.Join('\n', _printed)}");
        }

        async Task<bool> HoldsAsync()
        {
            try
            {
                return condition(JsonNode.Parse(await Client.GetStringAsync(AddressOf(id) + route, Token))!);
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }
}
