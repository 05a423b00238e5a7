using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.Server.Http;

/// <summary>The services and routes that another assembly adds to an <see cref="HttpServer"/>.</summary>
/// <param name="Node">The broker to use for a request, which may change while the server runs.</param>
internal sealed record HttpExtension(
    Func<BrokerNode> Node, Action<IServiceCollection> AddServices, Action<WebApplication> AddRoutes);
