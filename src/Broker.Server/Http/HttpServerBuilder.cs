using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Monitoring;
using Broker.Server.Network;
using Broker.Server.Security;
using Broker.Server.Services.Listings;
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

/// <summary>Builds one <see cref="HttpServer"/>. Add services first, then routes, and then start it.</summary>
internal sealed class HttpServerBuilder
{
    private const int MaxReadBufferBytes = 64 << 10;

    private readonly WebApplicationBuilder _builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
    private readonly HostAndPort _bind;
    private readonly Socket _socket;
    private readonly bool _hasMetrics;

    /// <param name="security">Null for a server without TLS.</param>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public HttpServerBuilder(HostAndPort bind, HttpSecurity? security, ILoggerFactory loggers, bool hasMetrics = true)
    {
        (_bind, _socket, _hasMetrics) = (bind, Bind(bind), hasMetrics);
        Services.AddRoutingCore();
        Services.AddSingleton(loggers);
        _builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen((IPEndPoint)_socket.LocalEndPoint!, listen => KestrelTls.Configure(listen, security));
        });

        // Kestrel owns the socket once it has started.
        _builder.WebHost.UseSockets(sockets => sockets.CreateBoundListenSocket = _ => _socket);
        _builder.WebHost.UseSockets(sockets => sockets.MaxReadBufferSize = MaxReadBufferBytes);
        Services.RemoveAll<IConnectionListenerFactory>();
        Services.AddSingleton<SocketTransportFactory>();
        ResourceLimits limits = ResourceLimits.OfProcess();
        Services.AddSingleton<IConnectionListenerFactory>(services => new BoundedListenerFactory(
            services.GetRequiredService<SocketTransportFactory>(), limits.HttpConnections, MaxWaitingConnections));
        if (hasMetrics)
            Services.AddOpenTelemetry().WithMetrics(all => all.AddBrokerMeters().AddPrometheusExporter());
    }

    /// <summary>The additional connections that long polls and streams may hold.</summary>
    public int MaxWaitingConnections { get; init; }

    public IServiceCollection Services => _builder.Services;

    public WebApplication Application => field ??= _builder.Build();

    /// <summary>Gives the 404 response to an unknown path a body.</summary>
    public HttpServerBuilder ExplainNotFound(string text)
    {
        IResult notFound = Results.Text($"{text}\n", statusCode: StatusCodes.Status404NotFound);
        Application.Use(next => http => http.GetEndpoint() is null ? notFound.ExecuteAsync(http) : next(http));
        return this;
    }

    /// <summary>Adds the monitoring endpoints, and starts to serve.</summary>
    /// <param name="node">The broker to use for a request, which may change while the server runs.</param>
    public async Task<HttpServer> StartAsync(Func<bool> isReady, Func<BrokerNode>? node, CancellationToken cancellation)
    {
        if (node is not null)
        {
            Application.MapGet("/health/quorum", http => QuorumProbe.RespondAsync(node(), http));
            Application.MapGet("/health/links", http => LinkProbe.RespondAsync(node(), http));
        }

        Application.MapGet("/health/live", Results.Text("live\n").ExecuteAsync);
        Application.MapGet("/health/ready", context => (isReady()
            ? Results.Text("ready\n")
            : NotReady(node?.Invoke())).ExecuteAsync(context));
        if (_hasMetrics)
            MapMetrics(node);
        try
        {
            await Application.StartAsync(cancellation);
        }
        catch (Exception failure)
        {
            await Application.DisposeAsync();
            _socket.Dispose();
            if (failure is IOException or SocketException)
                throw new ListenerException($"HTTP cannot listen on {_bind}: {failure.Message}", failure);
            throw;
        }

        string address = Application.Services.GetRequiredService<IServer>().Features
            .Get<IServerAddressesFeature>()!.Addresses.First();
        return new HttpServer(Application, _bind with { Port = new Uri(address).Port });
    }

    // A standby's problem quotes errors, which may name topics and the object store.
    private static IResult NotReady(BrokerNode? node) => Results.Text(
        node is { IsStandby: true } and ({ Options.Security.RequiresAuthentication: true }
            or { Options.Authorization.IsEnabled: true })
            ? "not ready\nthe standby has a problem, which 'broker site status' shows\n"
            : node?.NotReadyReason is { } reason ? $"not ready\n{reason}\n" : "not ready\n",
        statusCode: StatusCodes.Status503ServiceUnavailable);

    // Each scrape holds a copy of all series until its client has read them.
    private void MapMetrics(Func<BrokerNode>? node)
    {
        var memory = new ListingMemory(HeapShare.Listings.BytesOf(ResourceLimits.OfProcess()), TimeProvider.System);
        Application.MapPrometheusScrapingEndpoint("/metrics").Add(endpoint =>
        {
            RequestDelegate scrape = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = http => ScrapeAsync(http, scrape);
        });

        async Task ScrapeAsync(HttpContext http, RequestDelegate scrape)
        {
            try
            {
                BrokerNode? broker = node?.Invoke();
                LabelFilter? filter = broker is null ? null : await MetricsAccess.FilterOfAsync(broker, http);
                long bytes = broker?.Host?.ListingSizes.OfOperation ?? ListingSizes.MinOperationBytes;
                await HttpListing.RunAsync(
                    http, memory, bytes,
                    () => filter is null ? scrape(http) : FilteredScrape.RespondAsync(http, scrape, filter));
            }
            catch (ListingRefusedException refusal)
            {
                await RefuseAsync(StatusCodes.Status429TooManyRequests, refusal.Message);
            }
            catch (UnauthenticatedException failure)
            {
                await RefuseAsync(
                    StatusCodes.Status401Unauthorized,
                    $"{failure.Message} A scraper logs in as '{MetricsUser.Name}', with the password in the broker's "
                    + $"{MonitoringSettings.PasswordFile.Key}.");
            }
            catch (ConfigurationException)
            {
                await RefuseAsync(
                    StatusCodes.Status500InternalServerError,
                    $"{MonitoringSettings.PasswordFile.Key} is unreadable or empty. Run 'broker config check'.");
            }

            Task RefuseAsync(int status, string text) =>
                Results.Text($"{text}\n", statusCode: status).ExecuteAsync(http);
        }
    }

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
}
