using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Broker.Cli.Commands.Setup;
using Broker.HttpApi;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Http;
using Broker.Storage;
using Broker.Tiering.Sites;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Serving;

/// <summary>A broker node and its HTTP server under the host's life cycle; the broker's end is the host's.</summary>
internal sealed partial class BrokerService(
    BrokerOptions options, BrokerEnvironment environment, ILoggerFactory loggers, IHostApplicationLifetime lifetime)
    : BackgroundService
{
    private readonly ConcurrentQueue<Meter> _meters = [];
    private volatile BrokerNode? _node;

    /// <summary>The current broker. A change of the site's role replaces it.</summary>
    public BrokerNode Node => _node ??= NewNode();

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
            while (await RunAsync(Node, stopping.Token) is { } change)
            {
                LogSiteChange(loggers.CreateLogger("Broker.Site"), change);
                while (_meters.TryDequeue(out Meter? meter))
                    meter.Dispose();
                _node = NewNode();
            }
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

    private BrokerNode NewNode() => new(options, environment with
    {
        NewMeter = name =>
        {
            Meter meter = environment.NewMeter(name);
            _meters.Enqueue(meter);
            return meter;
        },
    });

    /// <returns>Null after a requested stop, or else how the site's role has changed.</returns>
    private async Task<string?> RunAsync(BrokerNode node, CancellationToken stop)
    {
        await using HttpServer? http = options.HttpBind is not { } bind ? null
            : options.ServesHttpApi
                ? await HttpApiServer.StartAsync(new(bind, () => node, loggers) { MapRoutes = SetupRoutes.Map }, stop)
            : await HttpServer.StartAsync(bind, () => node.IsCaughtUp, node, loggers, stop);
        await using HttpServer? probes = await HttpServer.StartProbesAsync(node, loggers, stop);
        try
        {
            await node.RunAsync(stop);
            return null;
        }
        catch (RefusedByClusterException ended) when (SiteChangedException.IsCauseOf(ended))
        {
            return stop.IsCancellationRequested ? null : ended.Message;
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Change}")]
    private static partial void LogSiteChange(ILogger logger, string change);

    [LoggerMessage(LogLevel.Warning, "Using portable I/O, which is for development: a power loss can lose acknowledged "
        + "records. In production, run on Linux x64 or arm64 without BROKER_PORTABLE_IO.")]
    internal static partial void LogPortableIo(ILogger logger);
}
