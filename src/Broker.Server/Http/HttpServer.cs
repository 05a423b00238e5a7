using Broker.Model;
using Broker.Server.Network;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Http;

/// <summary>
/// The HTTP endpoints for monitoring: <c>/health/live</c> (the process responds), <c>/health/ready</c> (another broker
/// can safely be stopped; otherwise 503 with the reason) and <c>/metrics</c> (Prometheus text). They only read the
/// broker's state, so the simulator does not run them.
/// </summary>
public sealed class HttpServer : IAsyncDisposable
{
    private readonly WebApplication _application;

    internal HttpServer(WebApplication application, HostAndPort bound)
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

    /// <summary>Also serves <c>/health/quorum</c> and <c>/health/links</c>, unless the node is null.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public static async Task<HttpServer> StartAsync(
        HostAndPort bind, Func<bool> isReady, BrokerNode? node, ILoggerFactory loggers,
        CancellationToken cancellation) => await new HttpServerBuilder(bind, node?.Context.Security, loggers)
            .ExplainNotFound(
                "The web console and the HTTP API are off on this broker. To turn them on, set http.api.enable=true "
                + "and restart it. This port serves /health/live, /health/ready and /metrics.")
            .StartAsync(isReady, node is null ? null : () => node, cancellation);

    /// <summary>Serves only the health checks, without TLS, at <c>http.probe.bind</c>. Null if that is unset.</summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public static async Task<HttpServer?> StartProbesAsync(
        BrokerNode node, ILoggerFactory loggers, CancellationToken cancellation) =>
        node.Options.Security.ProbeBind is { } bind
            ? await new HttpServerBuilder(bind, security: null, loggers, hasMetrics: false)
                .ExplainNotFound(
                    "This port (http.probe.bind) serves only /health/live, /health/ready, /health/quorum and "
                    + "/health/links. With http.api.enable=true, the web console and the HTTP API are at http.bind.")
                .StartAsync(() => node.IsCaughtUp, () => node, cancellation)
            : null;

    public ValueTask DisposeAsync() => _application.DisposeAsync();
}
