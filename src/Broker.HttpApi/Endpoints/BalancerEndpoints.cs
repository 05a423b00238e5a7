using System.ComponentModel;
using Broker.Client.Moving;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model;
using Broker.Model.Acls;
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

    internal static async Task<BalancerInfo> DescribeAsync(ApiCall call) =>
        BalancerInfo.Of(await call.Client.Balancer.DescribeAsync(call.Token));

    internal static async Task<BalancerInfo> PreviewAsync(ApiCall call) =>
        BalancerInfo.Of(await call.Client.Balancer.PreviewAsync(call.Token));

    internal static async Task<NoContent> ChangeAsync(ApiCall call)
    {
        call.RequireCluster(AclOperation.AlterConfigs);
        BalancerClient balancer = call.Client.Balancer;
        return await call.ChangeAsync(await JsonBody.ReadAsync(call, ApiJson.Default.BalancerChange) switch
        {
            { Enabled: { } enabled, Paused: null } => balancer.SetEnabledAsync(enabled, call.Token),
            { Enabled: null, Paused: true } => balancer.PauseAsync(call.Token),
            { Enabled: null, Paused: false } => balancer.ResumeAsync(call.Token),
            _ => throw ProblemException.Invalid("The change is missing or ambiguous.", "Send enabled or paused."),
        });
    }

    internal static async Task<NoContent> UnpinAsync(ApiCall call, string topic)
    {
        call.RequireCluster(AclOperation.Alter);
        await call.RequireTopicAsync(topic, AclOperation.Describe);
        return await call.ChangeAsync(call.Client.Balancer.UnpinAsync(topic, call.Token));
    }

    // Unlike a change of the broker's configs, this works while the broker is down.
    private static Task<NoContent> SetMaintenanceAsync(ApiCall call, int id, bool isOn)
    {
        call.RequireCluster(AclOperation.AlterConfigs);
        BrokerId broker = ClusterEndpoints.RequireBroker(call, id);
        return call.ChangeAsync(call.Client.Balancer.SetMaintenanceAsync(broker, isOn, call.Token));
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
    public static BalancerInfo Of(BalancerStatus status) => new(
        $"{status.State}", status.Message, status.PlannedMoves, status.PlannedBytes, status.PinnedPartitions,
        [.. status.Brokers.Select(BrokerLoad.Of)], [.. status.Running.Select(MoveInfo.Of)],
        [.. status.Planned.Select(MoveInfo.Of)], [.. status.Recent.Select(MoveInfo.Of)]);
}

internal sealed record BrokerLoad(
    int Id, string? Rack, bool Alive, bool Draining, bool Maintenance, int Replicas, int Leaders, long Bytes,
    long BytesPerSecond, [property: Description("0 to 1.")] double DiskUsed)
{
    public static BrokerLoad Of(BalancerBroker each) => new(
        each.Id.Value, each.Rack, each.IsAlive, each.IsDraining, each.IsInMaintenance, each.Replicas, each.Leaders,
        each.Bytes, each.BytesPerSecond, each.DiskUsed);
}

internal sealed record MoveInfo(
    string Topic, int Partition, int[] From, int[] To, long Bytes, string Reason, string Explanation)
{
    public static MoveInfo Of(BalancerMove move) => new(
        move.Topic, move.Partition, ClusterEndpoints.IdsOf(move.From), ClusterEndpoints.IdsOf(move.To), move.Bytes,
        move.Reason, move.Explanation);
}
