using System.Text.Json.Nodes;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.HttpApi.Management;

internal static class ExchangeRoutes
{
    public static readonly ManagementRoute[] All =
    [
        new("GET", "exchanges exchanges/:vhost", async call =>
            await ResultList.WriteAsync(call, WithDefaults(await call.ListAsync()), each => each.Name, Render)),
        new("GET", "exchanges/:vhost/:name", async call =>
            await call.RespondAsync(Render(Find(await call.ListAsync(), call.Name)))),
        new("PUT", "exchanges/:vhost/:name", async call => call.End(await call.DeclareAsync(
            ExchangeOperations.Declare,
            RabbitJson.ToExchange(await call.ReadAsync(), call.Host!, NameOf(call.Name), isDurable: false)))),
        new("DELETE", "exchanges/:vhost/:name", call =>
            call.DeleteAsync(ExchangeOperations.Delete, new(NameOf(call.Name), call.Host!, !call.Has("if-unused")))),
    ];

    /// <summary>A path cannot have the empty name.</summary>
    public static string NameOf(string segment) => segment == "amq.default" ? "" : segment;

    /// <param name="all">Of one virtual host.</param>
    private static ExchangeDefinition Find(TopologyDefinitions all, string segment) =>
        Array.Find(WithDefaults(all), each => each.Name == NameOf(segment)) ?? throw ManagementErrors.NotFound();

    private static ExchangeDefinition[] WithDefaults(TopologyDefinitions all) =>
    [
        .. all.VirtualHosts.Select(host => new ExchangeDefinition("", "direct", host.Name)).Concat(all.Exchanges)
            .OrderBy(each => each.VirtualHost, StringComparer.Ordinal),
    ];

    private static JsonObject Render(ExchangeDefinition exchange) =>
        RabbitJson.Of(exchange).With(exchange.AppliedPolicies);
}
