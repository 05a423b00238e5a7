using System.Globalization;
using System.Net;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Model;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace Broker.Chaos.Clusters;

/// <summary>All brokers of a run, and what is known of them from outside.</summary>
internal sealed class NodeCluster : IAsyncDisposable
{
    public const int DefaultReplicas = 3;

    /// <summary>Distinguishes the run's own clients from those of a program under test.</summary>
    public const string ClientId = "chaos-harness";

    public static readonly TimeSpan DefaultHealTimeout = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan ReadyLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(200);

    private readonly ClusterAccess? _access;
    private readonly bool _usesHttps;

    // Lazy, because the certificates do not exist before the first start.
    private readonly Lazy<HttpClient> _requests;

    /// <param name="folder">For configurations, logs and data; it has to be there.</param>
    /// <param name="count">How many brokers.</param>
    /// <param name="network">What they are connected by.</param>
    /// <param name="executable">The program that is a broker.</param>
    /// <param name="replicas">How many each partition has; at most one on each broker.</param>
    /// <param name="settings">Broker settings that replace the defaults of a run.</param>
    /// <param name="isSecure">Whether to use TLS, SASL and ACLs.</param>
    /// <param name="sites">The number of sites, each with <paramref name="count"/> brokers.</param>
    /// <param name="reusesIds">
    /// Whether all sites have the same broker ids. librdkafka 2.0 then forgets the addresses of a site that it leaves.
    /// </param>
    public NodeCluster(
        string folder,
        int count,
        INetwork network,
        IReadOnlyList<string> executable,
        int replicas = DefaultReplicas,
        IReadOnlyDictionary<string, string>? settings = null,
        bool isSecure = false,
        int sites = 1,
        bool reusesIds = false)
    {
        Executable = executable;
        _access = isSecure ? new ClusterAccess(this, Path.Combine(folder, "tls")) : null;
        _usesHttps = isSecure && settings?.GetValueOrDefault("http.ssl.enable") == "true";
        _requests = new(() => CreateHttpClient(TimeSpan.FromSeconds(_usesHttps ? 10 : 2)));
        All =
        [
            .. from at in Enumerable.Range(0, sites * count)
               select new Node((reusesIds ? at % count : at) + 1, at + 1, folder, network, executable),
        ];
        Nodes = [.. All.Take(count)];
        foreach (Node[] site in All.Chunk(count))
        {
            foreach (Node node in site)
                File.WriteAllText(node.ConfigurationFile, $"{BrokerSettings.Of(node, site, replicas, settings)}");
        }
    }

    /// <summary>The brokers of the active site.</summary>
    public IReadOnlyList<Node> Nodes { get; set; }

    /// <summary>The brokers of all sites.</summary>
    public IReadOnlyList<Node> All { get; }

    public TimeSpan HealTimeout { get; init; } = DefaultHealTimeout;

    /// <summary>How long <see cref="BootstrapAsync"/> took, which shows how slow the machine is.</summary>
    public TimeSpan BootstrapTime { get; private set; }

    public string Bootstrap => string.Join(',', All.Select(node => node.Addresses.ClientAdvertised));

    /// <summary>The command that runs <c>broker</c>.</summary>
    public IReadOnlyList<string> Executable { get; }

    public ClientOptions Connection =>
        (_access?.Connection ?? ClientOptions.For(Bootstrap)) with { ClientId = ClientId };

    /// <summary>The broker of the active site that has this id, or that id's position at another site.</summary>
    public Node this[int id] => Nodes[PositionOf(id) - 1];

    /// <summary>A broker's number within its site, from 1. At the first site, that is its id.</summary>
    public int PositionOf(int id) => ((id - 1) % Nodes.Count) + 1;

    /// <summary>Null unless the cluster is secure. Call it after <see cref="BootstrapAsync"/>.</summary>
    public ProxyTls? LoadTls() => _access?.LoadTls();

    public Uri UrlOf(HostAndPort address, string path) => new($"{(_usesHttps ? "https" : "http")}://{address}/{path}");

    /// <summary>A client that trusts the brokers' certificates.</summary>
    public HttpClient CreateHttpClient(TimeSpan timeout)
    {
        SocketsHttpHandler handler = new() { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = _usesHttps ? _access!.LoadChainPolicy() : null;
        return new(handler) { Timeout = timeout };
    }

    /// <exception cref="ClusterException">A broker has exited unexpectedly since the last call.</exception>
    public void ThrowIfAnyExited()
    {
        string[] exits =
        [
            .. from node in All
               from exit in node.TakeUnexpectedExits()
               select $"{exit}; {LaunchedProcess.Tail(node.LogFile)}",
        ];
        if (exits.Length > 0)
            throw new ClusterException(string.Join('\n', exits));
    }

    /// <summary>Adds an AMQP listener to each broker's configuration, and returns their addresses.</summary>
    public IReadOnlyList<HostAndPort> EnableAmqp()
    {
        foreach (Node node in All)
            node.AddSettings([new("amqp.bind", $"{node.Addresses.Amqp}"), .. _access?.AmqpSettings ?? []]);
        return [.. All.Select(node => node.Addresses.Amqp)];
    }

    /// <summary>The first start, which also sets up security.</summary>
    public async Task BootstrapAsync(CancellationToken token)
    {
        long started = Stopwatch.GetTimestamp();
        await (_access?.StartAsync(token) ?? StartAsync(token));
        BootstrapTime = Stopwatch.GetElapsedTime(started);
    }

    /// <summary>Starts all that do not run, and waits until each says that it is ready.</summary>
    public async Task StartAsync(CancellationToken token)
    {
        foreach (Node node in Nodes)
        {
            await node.StartAsync();
        }

        foreach (Node node in Nodes)
        {
            await WaitReadyAsync(node, token);
        }
    }

    /// <exception cref="ClusterException">It has ended, or is not ready after a long time.</exception>
    public Task WaitReadyAsync(Node node, CancellationToken token) => Deadline.UntilAsync(
        $"broker {node.Id} to be ready",
        ReadyLimit,
        () => node.EndedByItself is { } code
            ? throw new ClusterException(
                $"broker {node.Id} exited with code {code} while starting; {LaunchedProcess.Tail(node.LogFile)}")
            : IsReadyAsync(node),
        token);

    /// <summary>Whether all that run say so.</summary>
    public async Task<bool> AreReadyAsync()
    {
        bool[] ready = await Task.WhenAll(Nodes.Where(node => node.IsRunning).Select(IsReadyAsync));
        return ready.All(each => each);
    }

    /// <summary>
    /// Waits until every partition has a leader, and all replicas are in sync and count when something is decided.
    /// </summary>
    /// <returns>Null; what is missing, where that is not so after a long time.</returns>
    public async Task<string?> FindMissingAsync(CancellationToken token)
    {
        long started = Stopwatch.GetTimestamp();
        while (await Wholeness.FindFaultAsync(Connection, Nodes.Count, token) is { } missing)
        {
            if (Stopwatch.GetElapsedTime(started) > HealTimeout)
            {
                return missing;
            }

            await Task.Delay(LookAgain, token);
        }

        return null;
    }

    /// <summary>All at once.</summary>
    public Task StopAsync() => Task.WhenAll(All.Select(node => node.StopAsync()));

    public ValueTask DisposeAsync()
    {
        foreach (Node node in All)
        {
            node.Dispose();
        }

        if (_requests.IsValueCreated)
            _requests.Value.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>The sum of a metric over all its labels; null if the broker does not respond.</summary>
    public async Task<double?> ReadMetricAsync(Node node, string metric)
    {
        try
        {
            string text = await _requests.Value.GetStringAsync(UrlOf(node.Addresses.Http, "metrics"));

            // A line has the name, possibly labels, the value, and possibly a timestamp.
            return text.Split('\n').Where(line => line.Split('{', ' ')[0] == metric)
                .Select(line => line[(line.LastIndexOf('}') + 1)..].Split(' ')[1])
                .Sum(value => double.Parse(value, CultureInfo.InvariantCulture));
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return null;
        }
    }

    public async Task<bool> IsReadyAsync(Node node)
    {
        try
        {
            using HttpResponseMessage answer =
                await _requests.Value.GetAsync(UrlOf(node.Addresses.Http, "health/ready"));
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            // Nobody listens yet, or a busy machine took longer than a request's time.
            return false;
        }
    }
}
