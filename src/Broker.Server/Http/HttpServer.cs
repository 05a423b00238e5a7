using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;

namespace Broker.Server.Http;

/// <summary>
/// The HTTP endpoints for monitoring: <c>/health/live</c> (the process responds), <c>/health/ready</c> (another broker
/// can safely be stopped; otherwise 503 with the reason) and <c>/metrics</c> (Prometheus text). They only read the
/// broker's state, so the simulator does not run them.
/// </summary>
public sealed class HttpServer : IAsyncDisposable
{
    private const int MaxReadBufferBytes = 64 << 10;

    private readonly WebApplication _application;

    private HttpServer(WebApplication application, HostAndPort bound)
    {
        _application = application;
        BoundAddress = bound;
    }

    /// <summary>The bound address. If port 0 was requested, it has the port that the system chose.</summary>
    public HostAndPort BoundAddress { get; }

    /// <summary>Serves until it is disposed.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public static Task<HttpServer> StartAsync(
        HostAndPort bind, Func<bool> isReady, ILoggerFactory loggers, CancellationToken cancellation) =>
        StartAsync(bind, isReady, null, loggers, cancellation);

    /// <summary>Also serves <c>/health/quorum</c> for <paramref name="node"/>, unless that is null.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public static Task<HttpServer> StartAsync(
        HostAndPort bind, Func<bool> isReady, BrokerNode? node, ILoggerFactory loggers,
        CancellationToken cancellation) => StartAsync(bind, isReady, node, loggers, null, cancellation);

    /// <summary>Serves only the health checks, without TLS, at <c>http.probe.bind</c>. Null if that is unset.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public static async Task<HttpServer?> StartProbesAsync(
        BrokerNode node, ILoggerFactory loggers, CancellationToken cancellation) =>
        node.Options.Security.ProbeBind is { } bind
            ? await StartAsync(bind, () => node.IsCaughtUp, node, loggers, null, cancellation, isForProbes: true)
            : null;

    internal static async Task<HttpServer> StartAsync(
        HostAndPort bind, Func<bool> isReady, BrokerNode? node, ILoggerFactory loggers, HttpExtension? extension,
        CancellationToken cancellation, bool isForProbes = false)
    {
        Socket socket = Bind(bind);
        WebApplication application = Build(socket, isForProbes ? null : node, loggers, extension, !isForProbes);
        extension?.AddRoutes(application);
        if (node is not null)
            application.MapGet("/health/quorum", http => QuorumProbe.RespondAsync(extension?.Node() ?? node, http));
        application.MapGet("/health/live", Results.Text("live\n").ExecuteAsync);
        application.MapGet("/health/ready", context => (isReady()
            ? Results.Text("ready\n")
            : NotReady(extension?.Node() ?? node)).ExecuteAsync(context));
        if (!isForProbes)
            application.MapPrometheusScrapingEndpoint("/metrics");
        try
        {
            await application.StartAsync(cancellation);
        }
        catch (Exception failure)
        {
            await application.DisposeAsync();
            socket.Dispose();
            if (failure is IOException or SocketException)
                throw new ListenerException($"HTTP cannot listen on {bind}: {failure.Message}", failure);
            throw;
        }

        string address = application.Services.GetRequiredService<IServer>().Features
            .Get<IServerAddressesFeature>()!.Addresses.First();
        return new HttpServer(application, bind with { Port = new Uri(address).Port });
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private static IResult NotReady(BrokerNode? node) => Results.Text(
        node?.NotReadyReason is { } reason ? $"not ready\n{reason}\n" : "not ready\n",
        statusCode: StatusCodes.Status503ServiceUnavailable);

    private static Socket Bind(HostAndPort bind)
    {
        try
        {
            return ListenSockets.Bind(bind);
        }
        catch (SocketException refused)
        {
            throw new ListenerException($"HTTP cannot bind {bind}: {ListenSockets.Explain(refused)}.", refused);
        }
    }

    private static WebApplication Build(
        Socket socket, BrokerNode? node, ILoggerFactory loggers, HttpExtension? extension, bool hasMetrics)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton(loggers);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen(
                (IPEndPoint)socket.LocalEndPoint!, listen => KestrelTls.Configure(listen, node?.Security.HttpSecurity));
        });

        // Kestrel owns the socket once it has started.
        builder.WebHost.UseSockets(sockets => sockets.CreateBoundListenSocket = _ => socket);
        builder.WebHost.UseSockets(sockets => sockets.MaxReadBufferSize = MaxReadBufferBytes);
        builder.Services.RemoveAll<IConnectionListenerFactory>();
        builder.Services.AddSingleton<SocketTransportFactory>();
        ResourceLimits limits = ResourceLimits.OfProcess();
        builder.Services.AddSingleton<IConnectionListenerFactory>(services => new BoundedListenerFactory(
            services.GetRequiredService<SocketTransportFactory>(), limits.HttpConnections,
            extension is null ? 0 : limits.HttpWaitingConnectionsBeside(node!.Options.Connections.MaxConnections)));
        if (hasMetrics)
            builder.Services.AddOpenTelemetry().WithMetrics(all => all.AddBrokerMeters().AddPrometheusExporter());
        extension?.AddServices(builder.Services);
        return builder.Build();
    }
}
