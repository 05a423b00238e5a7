using System.Text;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Drills;
using Broker.Chaos.Network;
using Broker.Chaos.Runs;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;

namespace Broker.Chaos.Harness.Production;

/// <summary>
/// The production profile of process tests and the soak run: TLS on every port, SCRAM, ACLs, a store with backups, the
/// schema registry, the HTTP API, AMQP and a small heap. <c>BROKER_EXECUTABLE</c> selects the native executable.
/// </summary>
internal sealed class ProductionCluster : IAsyncDisposable
{
    /// <summary>More than the replicas of a partition and the metadata voters, so that calls cross brokers.</summary>
    public const int Brokers = 5;

    /// <summary>Each broker has the heap limit that it would have in a container of this size.</summary>
    public const long MemoryLimit = 512 << 20;

    private static readonly Dictionary<string, string> BaseSettings = new()
    {
        ["http.api.enable"] = "true",
        ["http.ssl.enable"] = "true",
        ["offsets.topic.num.partitions"] = "3",

        // The default, which other chaos runs lower.
        ["log.segment.bytes"] = $"{1 << 30}",

        // A journal of the default size would still be filling at the end of a soak run, like a leak.
        ["log.journal.bytes"] = $"{4 << 20}",
        ["log.scrub.interval.ms"] = "30000",
        ["log.retention.check.interval.ms"] = "2000",
    };

    /// <param name="folder">An existing folder for configuration, logs, data and the store.</param>
    /// <param name="sites">With 2, the second site is a standby that <see cref="Sites"/> starts.</param>
    public ProductionCluster(string folder, INetwork network, int sites = 1)
    {
        (Folder, Network, Store) = (folder, network, new(folder));
        Cluster = new(folder, Brokers, network, [Tree.Broker], settings: BaseSettings, isSecure: true, sites: sites);
        foreach (Node node in Cluster.All)
            node.Wrap(["env", $"DOTNET_GCHeapHardLimit={MemoryLimit / 4 * 3:X}"]);
    }

    public string Folder { get; }

    public INetwork Network { get; }

    public NodeCluster Cluster { get; }

    public TieredStore Store { get; }

    /// <summary>Null unless the profile has two sites, and has started.</summary>
    public SitePair? Sites { get; private set; }

    /// <summary>A user with all ACLs, who is no super user.</summary>
    public ClientOptions Connection => Cluster.Connection;

    /// <summary>Runs a test on a new cluster on loopback.</summary>
    /// <param name="configure">Prepares each broker before its first start.</param>
    /// <param name="network">Replaces plain loopback, and is disposed with the cluster.</param>
    /// <exception cref="ClusterException">The test failed, or a broker exited. The logs are kept.</exception>
    public static async Task RunAsync(
        Func<ProductionCluster, Task> test, CancellationToken token, Action<Node>? configure = null, int sites = 1,
        INetwork? network = null)
    {
        string folder = Directory.CreateTempSubdirectory("production-").FullName;
        try
        {
            await using INetwork links = network ?? new LoopbackNetwork();
            await using ProductionCluster profile = new(folder, links, sites);
            foreach (Node node in profile.Cluster.All)
                configure?.Invoke(node);
            await profile.StartAsync(release: null, [], token);
            await profile.WatchAsync(test(profile), token);
            await profile.WatchAsync(profile.Cluster.StopAsync(), token);
        }
        catch (Exception failure)
        {
            BrokerFolder.KeepLogs(folder);
            throw new ClusterException($"{failure.Message}\nThe brokers' logs are kept in {folder}", failure);
        }

        Directory.Delete(folder, recursive: true);
    }

    /// <param name="release">The executable of the last release, to start on; null for this version.</param>
    /// <param name="settings">Further settings of every broker.</param>
    public async Task StartAsync(
        string? release, IReadOnlyCollection<KeyValuePair<string, string>> settings, CancellationToken token)
    {
        foreach (Node node in Cluster.Nodes)
            node.Executable = release is null ? node.Executable : [release];
        AddFeatures(settings);
        await Cluster.BootstrapAsync(token);
        await WaitForUserAsync(Connection, token);
        await using BrokerClient client = BrokerClient.Create(Connection);
        await client.Acls.CreateAsync([.. Grant.Subject("*", AclOperation.All).For(Connection.Sasl!.Username!)], token);
    }

    /// <summary>Creates a new user with only these ACLs, and waits until all running brokers know both.</summary>
    public async Task<ClientOptions> AddUserAsync(string name, IEnumerable<Grant> grants, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(Connection);
        AclBinding[] acls = [.. grants.SelectMany(grant => grant.For(name))];
        if (acls.Length > 0)
            await client.Acls.CreateAsync(acls, token);
        await client.Users.SetPasswordAsync(name, Connection.Sasl!.Password!, token: token);
        ClientOptions user = Connection with { Sasl = Connection.Sasl with { Username = name } };
        await WaitForUserAsync(user, token);
        return user;
    }

    /// <summary>A client for paths below <c>/api/v1/</c>, which the caller disposes.</summary>
    public HttpClient Http(Node node, ClientOptions user) => ClientOf(node.Addresses.Http, "api/v1/", user);

    /// <summary>A client of the schema registry, which the caller disposes.</summary>
    public HttpClient Registry(Node node, ClientOptions user) => ClientOf(node.Addresses.SchemaRegistry, "", user);

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    // Clients may wait for a crashed broker for a long time, and their errors would hide the cause.
    private async Task WatchAsync(Task test, CancellationToken token)
    {
        for (bool isOver = false; !isOver;)
        {
            await Task.WhenAny(test, Task.Delay(TimeSpan.FromMilliseconds(250), token));
            isOver = test.IsCompleted || token.IsCancellationRequested;
            Cluster.ThrowIfAnyExited();
        }

        await test.WaitAsync(token);
    }

    private void AddFeatures(IReadOnlyCollection<KeyValuePair<string, string>> settings)
    {
        foreach (Node node in Cluster.All)
        {
            node.AddSettings([new("broker.rack", $"rack-{Cluster.PositionOf(node.Id)}")]);
            node.AddSettings([new("schema.registry.bind", $"{node.Addresses.SchemaRegistry}"), .. settings]);
        }

        Cluster.EnableAmqp();
        Store.Attach(Cluster);
        if (Cluster.All.Count > Brokers)
            Sites = new(Cluster, Folder) { OnLoss = _ => { } };
    }

    private Task WaitForUserAsync(ClientOptions user, CancellationToken token) =>
        Task.WhenAll(Cluster.Nodes.Where(node => node.IsRunning).Select(async node =>
        {
            using HttpClient http = Http(node, user);
            await Deadline.UntilAsync($"a login on broker {node.Id}", Cluster.HealTimeout, async () =>
            {
                using HttpResponseMessage response = await http.GetAsync("session", token);
                return response.IsSuccessStatusCode;
            }, token);
        }));

    private HttpClient ClientOf(HostAndPort address, string path, ClientOptions user)
    {
        HttpClient http = Cluster.CreateHttpClient(TimeSpan.FromMinutes(2));
        byte[] login = Encoding.UTF8.GetBytes($"{user.Sasl!.Username}:{user.Sasl.Password}");
        http.BaseAddress = Cluster.UrlOf(address, path);
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(login));
        return http;
    }
}
