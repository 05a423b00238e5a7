using System.ComponentModel;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Controller.Balancing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The balancer, its moves, and maintenance mode.</summary>
internal static class BalancerEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Balancer");
        routes.MapGet("/balancer", DescribeAsync)
            .WithName("getBalancer").WithSummary("Describe the balancer's state and its moves");
        routes.MapPatch("/balancer", ChangeAsync).Accepts<BalancerChange>(JsonBody.MediaType)
            .WithName("changeBalancer").WithSummary("Enable, disable, pause or resume the balancer");
        routes.MapGet("/balancer/preview", PreviewAsync)
            .WithName("previewBalancer").WithSummary("Plan moves now, without starting them");
        routes.MapDelete("/balancer/pins/{topic}", UnpinAsync)
            .WithName("unpinTopic").WithSummary("Let the balancer move a topic's manually placed partitions");
        routes.MapPut("/brokers/{id}/maintenance", (ApiCall call, int id) => SetMaintenanceAsync(call, id, true))
            .WithName("startMaintenance").WithSummary("Start maintenance mode");
        routes.MapDelete("/brokers/{id}/maintenance", (ApiCall call, int id) => SetMaintenanceAsync(call, id, false))
            .WithName("endMaintenance").WithSummary("End maintenance mode");
    }

    internal static Task<BalancerInfo> DescribeAsync(ApiCall call) => ReportAsync(call, isPreview: false);

    internal static Task<BalancerInfo> PreviewAsync(ApiCall call) => ReportAsync(call, isPreview: true);

    internal static async Task<NoContent> ChangeAsync(ApiCall call)
    {
        call.RequireCluster(AclOperation.AlterConfigs);
        BalancerChange change = await JsonBody.ReadAsync(call, ApiJson.Default.BalancerChange);
        return await call.ChangeAsync(caller => change switch
        {
            { Enabled: { } enabled, Paused: null } => call.Admin.Placement.EnableBalancerAsync(caller, enabled),
            { Enabled: null, Paused: { } paused } => call.Admin.Placement.PauseBalancerAsync(caller, paused),
            _ => throw ProblemException.Invalid("The change is missing or ambiguous.", "Send enabled or paused."),
        });
    }

    internal static async Task<NoContent> UnpinAsync(ApiCall call, string topic)
    {
        call.RequireCluster(AclOperation.Alter);
        await call.RequireTopicAsync(topic, AclOperation.Describe);
        return await call.ChangeAsync(caller => call.Admin.Placement.UnpinAsync(caller, topic));
    }

    private static async Task<BalancerInfo> ReportAsync(ApiCall call, bool isPreview) => BalancerInfo.Of(
        await call.RunAsync(caller => call.Admin.Placement.DescribeBalancerAsync(caller, isPreview)),
        call.Services.Cluster.Image);

    private static Task<NoContent> SetMaintenanceAsync(ApiCall call, int id, bool isOn)
    {
        call.RequireCluster(AclOperation.AlterConfigs);
        BrokerId broker = ClusterEndpoints.RequireBroker(call, id);
        return call.ChangeAsync(caller => call.Admin.Placement.SetMaintenanceAsync(caller, broker, isOn));
    }
}

internal sealed record BalancerChange(bool? Enabled = null, bool? Paused = null);

internal sealed record BalancerInfo(
    [property: Description("Disabled, Paused, Balanced, Waiting, Moving or Stuck.")] string State,
    string Message,
    int PlannedMoves,
    long PlannedBytes,
    [property: Description("Placed manually, and not moved by the balancer.")] int PinnedPartitions,
    IReadOnlyList<BrokerLoad> Brokers,
    IReadOnlyList<MoveInfo> Running,
    IReadOnlyList<MoveInfo> Planned,
    IReadOnlyList<MoveInfo> Recent)
{
    public static BalancerInfo Of(BalancerReport status, ClusterImage image) => new(
        $"{status.State}", status.Message, status.PlannedMoves, status.PlannedBytes, status.PinnedPartitions,
        [.. status.Brokers.Select(each => BrokerLoad.Of(each, image))], [.. status.Running.Select(MoveInfo.Of)],
        [.. status.Planned.Select(MoveInfo.Of)], [.. status.Recent.Select(MoveInfo.Of)]);
}

internal sealed record BrokerLoad(
    int Id, string? Rack, bool Alive, bool Draining, bool Maintenance, int Replicas, int Leaders, long Bytes,
    long BytesPerSecond, [property: Description("0 to 1.")] double DiskUsed)
{
    public static BrokerLoad Of(BrokerLoadReport each, ClusterImage image) => new(
        each.Broker.Value, image.Brokers.GetValueOrDefault(each.Broker)?.Rack, image.IsAlive(each.Broker),
        image.IsDraining(each.Broker), image.IsInMaintenance(each.Broker), each.Replicas, each.Leaders,
        each.Bytes, each.BytesPerSecond, each.DiskUsed);
}

internal sealed record MoveInfo(
    string Topic, int Partition, int[] From, int[] To, long Bytes, string Reason, string Explanation)
{
    public static MoveInfo Of(MoveReport move) => new(
        move.Topic, move.Partition, ClusterEndpoints.IdsOf(move.From), ClusterEndpoints.IdsOf(move.To), move.Bytes,
        move.Reason, move.Explanation);
}
