using System.Text.Json.Serialization.Metadata;
using Broker.Model;
using Broker.Server;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Broker.HttpApi;

/// <summary>Where the HTTP API listens, and the broker that it serves.</summary>
/// <param name="Bind">The address; port 0 picks a free port.</param>
/// <param name="Node">Called for each request. The first result provides the TLS settings and limits.</param>
/// <param name="Loggers">Receives the server's log.</param>
public sealed record HttpApiHost(HostAndPort Bind, Func<BrokerNode> Node, ILoggerFactory Loggers)
{
    /// <summary>The result of <c>/health/ready</c>. Default: <see cref="BrokerNode.IsCaughtUp"/>.</summary>
    public Func<bool>? IsReady { get; init; }

    /// <summary>Adds routes under <c>/api/v1</c>, authenticated unless they are marked AllowAnonymous.</summary>
    public Action<IEndpointRouteBuilder>? MapRoutes { get; init; }

    /// <summary>The JSON types of the added routes.</summary>
    public IJsonTypeInfoResolver? Json { get; init; }
}
