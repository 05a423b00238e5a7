using System.Text.Json.Nodes;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Services;

namespace Broker.HttpApi.Management;

internal static class ExchangeRoutes
{
    public static readonly ManagementRoute[] All =
    [
        new("GET", "exchanges exchanges/:vhost", async call => await ResultList.WriteAsync(
            call, WithDefaults(await call.ListAsync(DefinitionKinds.Exchanges)), each => each.Name, Render)),
        new("GET", "exchanges/:vhost/:name", async call => await call.RespondAsync(
            Render(Find(await call.ListAsync(DefinitionKinds.Exchanges, NameOf(call.Name)), call.Name)))),
        new("PUT", "exchanges/:vhost/:name", async call => call.End(await call.DeclareAsync(
            ExchangeOperations.Declare,
            RabbitJson.ToExchange(await call.ReadAsync(), call.Host!, NameOf(call.Name), isDurable: false)))),
        new("DELETE", "exchanges/:vhost/:name", DeleteAsync),
    ];

    /// <summary>A path cannot have the empty name.</summary>
    public static string NameOf(string segment) => segment == "amq.default" ? "" : segment;

    private static async Task DeleteAsync(ManagementCall call)
    {
        try
        {
            await call.DeleteAsync(
                ExchangeOperations.Delete, new(NameOf(call.Name), call.Host!, !call.Has("if-unused")));
        }
        catch (AdminException refusal) when (refusal.Cause?.Reason == RefusalReason.InUse)
        {
            // Clients compare the text with RabbitMQ's, which has no remedy.
            throw ManagementErrors.Invalid($"{TopologyNames.OfExchange(call.Host!, NameOf(call.Name))} in use");
        }
    }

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
