using System.ComponentModel;
using Broker.HttpApi.Pipeline;
using Broker.Model;
using Broker.Protocol.Admin.Replicas;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Partition reassignments.</summary>
internal static class ReassignmentEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Reassignments");
        routes.MapGet("/reassignments", ListAsync)
            .WithName("listReassignments").WithSummary("List reassignments in progress");
        routes.MapPut("/reassignments/{topic}/{partition}", StartAsync).Accepts<NewReassignment>(JsonBody.MediaType)
            .WithName("startReassignment").WithSummary("Start moving a partition's replicas");
        routes.MapDelete("/reassignments/{topic}/{partition}", CancelAsync)
            .WithName("cancelReassignment").WithSummary("Cancel a reassignment");
        routes.MapGet("/topics/{topic}/replication", DescribeReplicationAsync)
            .WithName("describeReplication").WithSummary("List a topic's reassignments, with the bytes left to copy");
        routes.MapPut("/topics/{topic}/replication", SetReplicationAsync).Accepts<NewReplication>(JsonBody.MediaType)
            .WithName("setReplicationFactor")
            .WithSummary("Start changing a topic's replication factor; dryRun only returns the plan");
    }

    internal static async Task<Page<ReassignmentInfo>> ListAsync(
        ApiCall call, string? search, string? after, int? limit)
    {
        IEnumerable<ReassignmentInfo> moves =
            from moving in await call.RunAsync(caller => call.Admin.Placement.ListReassignmentsAsync(caller))
            where Paging.Matches(moving.Topic.Name, search)
            from index in moving.Partitions
            let each = moving.Topic.Partitions[index]
            select new ReassignmentInfo(
                moving.Topic.Name, index, ClusterEndpoints.IdsOf(each.Replicas), ClusterEndpoints.IdsOf(each.Adding),
                ClusterEndpoints.IdsOf(each.Removing));
        return Paging.Of(moves, each => Paging.KeyOf(each.Topic, each.Partition), after, limit);
    }

    internal static async Task<NoContent> StartAsync(ApiCall call, string topic, int partition)
    {
        NewReassignment request = await JsonBody.ReadAsync(call, ApiJson.Default.NewReassignment);
        BrokerId[] replicas = [.. Inputs.Items("replicas", request.Replicas, 1000).Select(id => new BrokerId(id))];
        return await call.ChangeAsync(
            caller => call.Admin.Placement.ReassignAsync(caller, topic, partition, [.. replicas]));
    }

    internal static Task<NoContent> CancelAsync(ApiCall call, string topic, int partition) =>
        call.ChangeAsync(caller => call.Admin.Placement.ReassignAsync(caller, topic, partition, null));

    internal static Task<ReplicationChange> DescribeReplicationAsync(ApiCall call, string topic) =>
        call.RunAsync(ReplicationOperations.Describe, new(topic));

    internal static async Task<ReplicationChange> SetReplicationAsync(ApiCall call, string topic, bool? dryRun)
    {
        int factor = (await JsonBody.ReadAsync(call, ApiJson.Default.NewReplication)).ReplicationFactor;
        return await call.RunAsync(ReplicationOperations.Set, new(topic, factor, dryRun == true));
    }
}

internal sealed record NewReassignment([property: Description("Broker ids, preferred leader first.")] int[] Replicas);

internal sealed record NewReplication(int ReplicationFactor);

internal sealed record ReassignmentInfo(string Topic, int Partition, int[] Replicas, int[] Adding, int[] Removing);
