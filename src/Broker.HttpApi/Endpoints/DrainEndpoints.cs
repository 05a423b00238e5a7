using System.ComponentModel;
using Broker.Model.Acls;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Draining;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Decommissioning a broker.</summary>
internal static class DrainEndpoints
{
    private const string Route = "/brokers/{id}/drain";
    private const int MaxMoves = 1000;

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Cluster");
        routes.MapGet(Route, DescribeAsync)
            .WithName("getDrain").WithSummary("Describe the progress of a broker's drain, or plan one");
        routes.MapPut(Route, (ApiCall call, int id) => ChangeAsync(call, id, DrainOperations.Start))
            .WithName("startDrain").WithSummary("Start moving all replicas off a broker");
        routes.MapDelete(Route, (ApiCall call, int id) => ChangeAsync(call, id, DrainOperations.Cancel))
            .WithName("cancelDrain").WithSummary("Let a broker take replicas again");
    }

    internal static async Task<DrainInfo> DescribeAsync(ApiCall call, int id)
    {
        DrainStatus status = await call.RunAsync(DrainOperations.Describe, new(new(id)));
        ClusterEndpoints.RequireBroker(call, id);
        IEnumerable<DrainMoveInfo> planned = status.Planned.Take(MaxMoves)
            .Select(move => new DrainMoveInfo(move.Topic, move.Partition, ClusterEndpoints.IdsOf(move.Replicas)));
        return new DrainInfo(
            id, status.IsStarted, status.ReplicasLeft, status.IsVoter, status.Planned.Count + status.HiddenPlanned,
            [.. planned], status.NoDestination ?? status.NoMajority);
    }

    private static async Task<NoContent> ChangeAsync(
        ApiCall call, int id, AdminOperation<DrainRequest, DrainResponse> operation)
    {
        call.RequireCluster(AclOperation.AlterConfigs);
        await call.RunAsync(operation, new(ClusterEndpoints.RequireBroker(call, id)));
        return TypedResults.NoContent();
    }
}

internal sealed record DrainInfo(
    int Broker,
    bool Started,
    int ReplicasLeft,
    bool VotesOnMetadata,
    [property: Description("Moves that have not started, of all topics.")] int PlannedMoves,
    IReadOnlyList<DrainMoveInfo> Planned,
    [property: Description("Why some move cannot start.")] string? Obstacle);

internal sealed record DrainMoveInfo(string Topic, int Partition, int[] Replicas);
