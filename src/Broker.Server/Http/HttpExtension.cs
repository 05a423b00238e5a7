using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.Server.Http;

/// <summary>What another assembly adds to an <see cref="HttpServer"/>.</summary>
internal sealed record HttpExtension(Action<IServiceCollection> AddServices, Action<WebApplication> AddRoutes);
