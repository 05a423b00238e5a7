using System.Runtime.ExceptionServices;
using Broker.Testing;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Dev;

/// <summary>Three brokers in this process, on 127.0.0.1.</summary>
internal sealed class DevCluster(int port, string? directory, ILoggerFactory loggers)
{
    /// <summary>Starts the brokers, shows them when they are ready, and runs until stopped or one fails.</summary>
    public async Task RunAsync(Action<TestCluster> show, CancellationToken stop)
    {
        var options = new TestClusterOptions
        {
            FirstPort = port,
            DataDirectory = directory,
            Loggers = loggers,
            Timeout = Timeout.InfiniteTimeSpan,
            Settings =
            {
                ["num.partitions"] = "3",
                ["min.insync.replicas"] = "2",
                ["disk.reserve.bytes"] = "33554432",
            },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, stop);
        show(cluster);
        if (await await Task.WhenAny(cluster.Brokers.Select(broker => broker.Exited)).WaitAsync(stop) is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }
}
