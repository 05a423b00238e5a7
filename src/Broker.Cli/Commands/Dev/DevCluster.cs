using Broker.Cli.Commands.Setup;
using Broker.HttpApi;
using Broker.Model;
using Broker.Server;
using Broker.Server.Http;
using Broker.Server.Network;
using Broker.Testing;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Dev;

/// <summary>Three brokers in this process.</summary>
internal sealed class DevCluster(int port, int? httpPort, string? directory, ILoggerFactory loggers, LogLevel level)
{
    public const int Brokers = 3;

    private const int PeerPortOffset = 100;
    private const int HttpPortOffset = 200;

    private volatile TestBroker? _serving;

    public DevAddresses Addresses { get; init; } = DevAddresses.Loopback;

    /// <summary>Applied before the cluster is shown or reported as ready.</summary>
    public DevSetup? Setup { get; init; }

    /// <summary>Whether a client, peer or HTTP listener binds this port.</summary>
    public bool Uses(int other) => other == (httpPort ?? (port + HttpPortOffset))
        || other - port is (>= 0 and < Brokers) or (>= PeerPortOffset and < PeerPortOffset + Brokers);

    /// <summary>Starts the brokers, shows them when they are ready, and runs until stopped.</summary>
    public async Task RunAsync(
        DevAmqp amqp, DevSchemaRegistry registry, Action<TestCluster, HostAndPort> show, CancellationToken stop)
    {
        var options = new TestClusterOptions
        {
            Brokers = Brokers,
            FirstPort = port,
            DataDirectory = directory,
            RemoteStorage = true,
            Loggers = loggers,
            LogLevel = level,
            Timeout = Timeout.InfiniteTimeSpan,
            BrokerSettings = id => Addresses.Settings(port + id - 1),
            ConfigureEnvironment = (id, environment) => registry.Configure(id, amqp.Configure(id, environment)),
            Settings =
            {
                ["auto.create.topics.enable"] = "true",
                ["num.partitions"] = "3",
                ["disk.reserve.bytes"] = "33554432",
            },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, stop);
        if (Setup is not null)
            await Setup.ApplyAsync(cluster, stop);
        using IDisposable? otlp = OtlpExport.Start(cluster[1].Options, loggers);
        await using var load = new DevLoad(Addresses.ConnectLocally(cluster.ClientOptions));
        await using HttpServer http = await ServeHttpAsync(cluster, new DevControls(cluster, load), stop);
        show(cluster, Addresses.AdvertiseAt(http.BoundAddress.Port));
        await Task.WhenAll(cluster.Brokers.Select(broker => ReportFailuresAsync(broker, stop)));
    }

    private static async Task ReportFailuresAsync(TestBroker broker, CancellationToken stop)
    {
        while (true)
        {
            Task<Exception?> run = broker.Exited;
            if (await run.WaitAsync(stop) is { } failure)
                await Console.Error.WriteLineAsync($"broker: broker {broker.Id} stopped: {failure.Message}");
            while (broker.Exited == run)
                await Task.Delay(TimeSpan.FromMilliseconds(200), stop);
        }
    }

    // Requests stay with one broker for as long as it is usable: one that just rejoined may have an outdated view.
    private BrokerNode ServingNode(TestCluster cluster)
    {
        TestBroker best = cluster.Brokers.MaxBy(
            broker => (broker.Node.IsReady, !broker.IsIsolated, broker == _serving))!;
        _serving = best;
        return best.Node;
    }

    // One server is enough: meters belong to the process, and every series is labelled with its broker.
    private async Task<HttpServer> ServeHttpAsync(TestCluster cluster, DevControls controls, CancellationToken stop)
    {
        try
        {
            return await StartAsync(httpPort ?? Math.Min(port + HttpPortOffset, ushort.MaxValue));
        }
        catch (ListenerException) when (httpPort is null)
        {
            return await StartAsync(0);
        }

        Task<HttpServer> StartAsync(int bindPort) => HttpApiServer.StartAsync(
            new HttpApiHost(Addresses.BindAt(bindPort), () => ServingNode(cluster), loggers)
            {
                IsReady = () => cluster.Brokers.All(broker => broker.Node.IsCaughtUp),
                MapRoutes = api =>
                {
                    controls.Map(api);
                    SetupRoutes.Map(api);
                },
                Json = DevJson.Default,
            },
            stop);
    }
}
