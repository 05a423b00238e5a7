using Broker.HttpApi.Pipeline;
using Broker.Protocol.Admin.Restoring;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Restoring topics from the backup.</summary>
internal static class RestoreEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Topics");
        routes.MapGet("/restores", ListAsync).WithName("listRestores").WithSummary("List topic restores in progress");
        routes.MapPost("/restores", StartAsync).Accepts<TopicRestoreRequest>(JsonBody.MediaType)
            .WithName("restoreTopic").WithSummary("Start restoring a topic or queue from the backup, or plan that");
    }

    internal static async Task<ListRestoresResponse> ListAsync(ApiCall call) =>
        await call.RunAsync(RestoreOperations.List, new());

    internal static async Task<TopicRestorePlan> StartAsync(ApiCall call, bool? dryRun) => await call.RunAsync(
        dryRun == true ? RestoreOperations.Plan : RestoreOperations.Start,
        await JsonBody.ReadAsync(call, ApiJson.Default.TopicRestoreRequest));
}
