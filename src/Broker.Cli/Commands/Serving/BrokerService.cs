using Broker.HttpApi;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Http;
using Broker.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Serving;

/// <summary>A broker node and its HTTP server under the host's life cycle; the broker's end is the host's.</summary>
internal sealed partial class BrokerService(
    BrokerOptions options, BrokerNode node, ILoggerFactory loggers, IHostApplicationLifetime lifetime)
    : BackgroundService
{
    /// <summary>What ended the broker, if it was not told to stop.</summary>
    public Exception? Failure { get; private set; }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The host starts its services one after another on the caller's thread: don't hold it up.
        await Task.Yield();
        // What the host does before it stops its services is time in which others could lead already.
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, lifetime.ApplicationStopping);
        if (HostPlatform.UsesPortableIo)
            LogPortableIo(loggers.CreateLogger<BrokerService>());
        using var trimmer = new MemoryTrimmer();
        using var sampler = new HeapSampler();
        try
        {
            using IDisposable? otlp = OtlpExport.Start(options, loggers);
            await using HttpServer? http = options.HttpBind is not { } bind ? null
                : options.ServesHttpApi ? await HttpApiServer.StartAsync(new(bind, () => node, loggers), stopping.Token)
                : await HttpServer.StartAsync(bind, () => node.IsCaughtUp, node, loggers, stopping.Token);
            await using HttpServer? probes = await HttpServer.StartProbesAsync(node, loggers, stopping.Token);
            await node.RunAsync(stopping.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Stopped while it was still starting.
        }
        catch (Exception failure)
        {
            Failure = failure;
        }
        finally
        {
            lifetime.StopApplication();
        }
    }

    [LoggerMessage(LogLevel.Warning, "Using portable I/O, which is for development: a power loss can lose acknowledged "
        + "records. In production, run on Linux x64 or arm64 without BROKER_PORTABLE_IO.")]
    internal static partial void LogPortableIo(ILogger logger);
}
