using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Interop.Tests.Upgrades;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Interop.Tests.StoredData;

/// <summary>
/// The brokers that write or open a <see cref="Recording"/>. Their settings let nothing expire, so that the recording
/// has the same contents at any later date.
/// </summary>
internal sealed class StoredCluster : IAsyncDisposable
{
    public const int AccessLevel = 7;
    public const int ShareGroupLevel = 8;
    public const int StoreLevel = 9;
    public const int ExchangeLevel = 11;
    public const int PolicyLevel = 12;
    public const int DeploymentLevel = 13;
    public const int RotationLevel = 14;

    private readonly int[] _registryPorts = FreePorts.Take(3);
    private readonly AmqpListeners _amqp = new();

    private StoredCluster(Recording recording) => Recording = recording;

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public Recording Recording { get; }

    public ProcessCluster Processes { get; private set; } = null!;

    public BrokerClient Client { get; private set; } = null!;

    public string AmqpUrl => _amqp.UrlOf(1);

    /// <summary>Writes the configuration files, and starts no broker.</summary>
    public static async Task<StoredCluster> CreateAsync(
        Recording recording, int brokers, Action<JsonObject>? configure = null)
    {
        var cluster = new StoredCluster(recording);
        cluster.Processes = await ProcessCluster.StartAsync(count: 0, more: brokers, configure: settings =>
        {
            cluster.Configure(settings, brokers);
            configure?.Invoke(settings);
        });
        foreach (BrokerProcess broker in cluster.Processes.Brokers)
            broker.Launcher = ["env", "-C", recording.Folder];
        cluster.Client = BrokerClient.Create(ClientOptions.For(cluster.Processes.Bootstrap));
        return cluster;
    }

    /// <summary>Gives three brokers the recording's data directories, and starts none.</summary>
    public static async Task<StoredCluster> CreateOnDataAsync(Recording recording, Action<JsonObject>? configure = null)
    {
        StoredCluster cluster = await CreateAsync(recording, brokers: 3, configure);
        foreach (BrokerProcess broker in cluster.Processes.Brokers)
            Directory.Move(recording.DataOf(broker.Id), cluster.Processes.DataOf(broker.Id));
        return cluster;
    }

    public static Task UntilAsync(string what, Func<Task<bool>> holds) => Deadline.UntilAsync(what, Round.Limit, holds);

    public bool Has(int level) => Recording.Level >= level;

    /// <param name="executable">Null for this version's.</param>
    public Task StartAsync(IEnumerable<int> brokers, string? executable = null)
    {
        foreach (int broker in brokers)
            Processes.Broker(broker).Start(executable);
        return Processes.WaitUntilReadyAsync();
    }

    /// <summary>Restarts broker 1 with a listener for logins. That rules out anonymous AMQP.</summary>
    /// <returns>The new listener's address.</returns>
    public async Task<string> EnableLoginsAsync()
    {
        (string file, string address) = ($"{Processes.DataOf(1)}.json", $"127.0.0.1:{FreePorts.Take(1)[0]}");
        JsonObject settings = JsonNode.Parse(await File.ReadAllTextAsync(file, Token))!.AsObject();
        settings.Remove("amqp.bind");
        settings.Remove("schema.registry.bind");
        settings["listeners"]!["sasl"] = new JsonObject { ["bind"] = address, ["advertised"] = address };
        settings["listener.security.protocol.map"] = "client:PLAINTEXT,sasl:SASL_PLAINTEXT";
        await File.WriteAllTextAsync(file, $"{settings}", Token);
        await Processes.Broker(1).StopAsync();
        await StartAsync([1]);
        return address;
    }

    /// <summary>Pipes a file of the recording to the command, because a saved plan would store its path.</summary>
    public Task<string> ApplyAsync(string executable, string file, params string[] options) => ChildProcess.RunAsync(
        "env",
        ["-C", Recording.Folder, executable, "apply", "-", .. options, "-b", Processes.Bootstrap],
        File.ReadAllText(Recording.PathOf(file)));

    public SchemaRegistryClient ConnectToRegistry() => new($"http://127.0.0.1:{_registryPorts[0]}");

    public async Task WithChannelAsync(Func<IChannel, Task> use)
    {
        ConnectionFactory factory = new() { Uri = new(AmqpUrl), VirtualHost = Workload.VirtualHost };
        await using IConnection connection = await factory.CreateConnectionAsync(Token);
        await using IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
        await use(channel);
    }

    public async Task AssertContentsAsync()
    {
        (string[] recorded, string[] found) = (Recording.Contents, await new Inventory(this).ReadAsync());
        IEnumerable<string> differences = recorded.Except(found).Select(line => $"- {line}")
            .Concat(found.Except(recorded).Select(line => $"+ {line}"));
        Assert.True(recorded.SequenceEqual(found), $"The contents differ:\n{string.Join('\n', differences)}");
    }

    /// <summary>No broker has set files aside, and replaced them with another broker's.</summary>
    public async Task AssertIntactAsync()
    {
        await Verdict.AgreeAsync(Processes, Processes.Brokers);
        Assert.Empty(
            from broker in Processes.Brokers
            from name in (string[])["damaged", "stray"]
            let folder = Path.Combine(Processes.DataOf(broker.Id), name)
            where Directory.Exists(folder)
            from entry in Directory.GetFileSystemEntries(folder)
            select entry);
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Processes.DisposeAsync();
    }

    private void Configure(JsonObject settings, int brokers)
    {
        int index = (int)settings["broker.id"]! - 1;
        settings["default.replication.factor"] = brokers;
        settings.Remove("min.insync.replicas");
        settings["log.retention.ms"] = -1;
        settings["offsets.retention.minutes"] = int.MaxValue;
        // Transactional ids cannot be kept for more than 24 days, so their expiry is never checked.
        settings["log.retention.check.interval.ms"] = int.MaxValue;
        settings["offsets.topic.num.partitions"] = 1;
        settings["transaction.state.log.num.partitions"] = 1;
        settings["group.initial.rebalance.delay.ms"] = 0;
        settings["disk.reserve.bytes"] = 16 << 20;
        if (Has(AccessLevel))
        {
            settings["authorizer.class.name"] = "StandardAuthorizer";
            settings["super.users"] = "User:ANONYMOUS";
        }

        if (Has(StoreLevel))
        {
            _amqp.Configure(settings);
            settings["schema.registry.bind"] = $"127.0.0.1:{_registryPorts[index]}";
            Directory.CreateDirectory(Recording.PathOf("store"));
            // The metadata stores this URL, so it must not name the temporary folder.
            settings["remote.storage.url"] = "file:///proc/self/cwd/store";
        }

        if (Has(PolicyLevel))
            settings["site.name"] = "east";
    }
}
