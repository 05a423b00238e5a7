using Broker.Protocol.Admin.Connections;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The client connections of all protocols and brokers.</summary>
internal static class ConnectionEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Cluster");
        routes.MapGet("/connections", ListAsync)
            .WithName("listAllConnections").WithSummary("List the client connections of all protocols and brokers");
        routes.MapDelete("/connections/{id}", CloseAsync)
            .WithName("closeConnection").WithSummary("Close a connection; one with exclusive queues needs force");
    }

    internal static Task<ConnectionPage> ListAsync(
        ApiCall call, string? search, string? user, string? clientId, string? protocol, int? broker, string? after,
        int? limit, string? sort, bool? descending) => call.RunAsync(
        ConnectionOperations.List,
        new(search, user, clientId, protocol, broker, sort ?? "user", descending == true, after, Paging.SizeOf(limit)));

    internal static Task<ClosedConnection> CloseAsync(ApiCall call, string id, bool? dryRun, bool? force) =>
        call.RunAsync(ConnectionOperations.Close, new(id, dryRun == true, force == true));
}
