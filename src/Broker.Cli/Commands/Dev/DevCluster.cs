using System.Runtime.ExceptionServices;
using Broker.Model;
using Broker.Server.Http;
using Broker.Server.Network;
using Broker.Testing;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Dev;

/// <summary>Three brokers in this process, on 127.0.0.1.</summary>
internal sealed class DevCluster(int port, int? httpPort, string? directory, ILoggerFactory loggers, LogLevel level)
{
    private const int HttpPortOffset = 200;

    /// <summary>Starts the brokers, shows them when they are ready, and runs until stopped or one fails.</summary>
    public async Task RunAsync(Action<TestCluster, HostAndPort> show, CancellationToken stop)
    {
        var options = new TestClusterOptions
        {
            FirstPort = port,
            DataDirectory = directory,
            Loggers = loggers,
            LogLevel = level,
            Timeout = Timeout.InfiniteTimeSpan,
            Settings =
            {
                ["num.partitions"] = "3",
                ["min.insync.replicas"] = "2",
                ["disk.reserve.bytes"] = "33554432",
            },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, stop);
        using IDisposable? otlp = OtlpExport.Start(cluster[1].Options, loggers);
        await using HttpServer http = await ServeHttpAsync(cluster, stop);
        show(cluster, http.BoundAddress);
        if (await await Task.WhenAny(cluster.Brokers.Select(broker => broker.Exited)).WaitAsync(stop) is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }

    // One server is enough: meters belong to the process, and every series is labelled with its broker.
    private async Task<HttpServer> ServeHttpAsync(TestCluster cluster, CancellationToken stop)
    {
        try
        {
            return await StartAsync(httpPort ?? Math.Min(port + HttpPortOffset, ushort.MaxValue));
        }
        catch (ListenerException) when (httpPort is null)
        {
            return await StartAsync(0);
        }

        Task<HttpServer> StartAsync(int bindPort) => HttpServer.StartAsync(
            new HostAndPort("127.0.0.1", bindPort),
            () => cluster.Brokers.All(broker => broker.Node.IsReady),
            cluster[1].Node,
            loggers,
            stop);
    }
}
