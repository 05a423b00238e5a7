using System.ComponentModel;
using System.Text.Json;
using Broker.Client;
using Broker.Client.Queues;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Queues;

/// <summary>Work queues, which are share groups.</summary>
internal static class QueueEndpoints
{
    /// <summary>A redrive's fetched records, its current transaction, and their copy in the producer.</summary>
    private const int RedriveBytes = 32 << 20;

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder queues = api.MapGroup("").WithTags("Queues");
        queues.MapGet("/queues", ListAsync).WithName("listQueues").WithSummary("List share groups");
        queues.MapPost("/queues", CreateAsync).Accepts<NewQueue>(JsonBody.MediaType)
            .WithName("createQueue").WithSummary("Create a queue with its dead-letter topic, unless it exists");
        queues.MapGet("/queues/{group}", DescribeAsync).WithName("getQueue").WithSummary("Describe the backlog");
        queues.MapDelete("/queues/{group}", DeleteAsync)
            .WithName("deleteQueue").WithSummary("Delete a queue with its topics, or another share group's state");
        queues.MapPost("/queues/{group}/offsets/reset", ResetAsync).Accepts<ResetRequest>(JsonBody.MediaType)
            .WithName("resetQueueOffsets").WithSummary("Reset an empty share group's start offsets in one topic");
        queues.MapPost("/queues/{group}/receive", WorkerEndpoints.ReceiveAsync)
            .Accepts<ReceiveRequest>(JsonBody.MediaType)
            .WithName("receive").WithSummary("Lock and return records, optionally waiting for them");
        queues.MapPost("/queues/{group}/acknowledge", WorkerEndpoints.AcknowledgeAsync)
            .Accepts<AcknowledgeRequest>(JsonBody.MediaType)
            .WithName("acknowledge").WithSummary("Accept, release or reject records, or renew their locks");
        queues.MapPost("/queues/{group}/redrive", RedriveAsync).Accepts<RedriveRequest>(JsonBody.MediaType)
            .WithName("redrive").WithSummary("Send dead letters back to their topics");
    }

    internal static Task<GroupPage> ListAsync(ApiCall call, string? search, string? after, int? limit) =>
        GroupEndpoints.ListAsync(call, isShare: true, search, after, limit);

    internal static async Task<Results<Created<CreatedQueue>, Ok<CreatedQueue>>> CreateAsync(ApiCall call)
    {
        NewQueue queue = await JsonBody.ReadAsync(call, ApiJson.Default.NewQueue);
        var settings = new QueueSettings
        {
            Partitions = queue.Partitions,
            ReplicationFactor = queue.ReplicationFactor is { } factor
                ? (short)Inputs.InRange("replicationFactor", factor, 1, short.MaxValue)
                : null,
            Configs = ConfigEndpoints.ValuesOf(queue.Configs ?? []),
            ConvertTopic = queue.ConvertTopic,
        };
        settings = settings with { MaxBytes = queue.MaxBytes ?? settings.MaxBytes };
        CreatedQueue result = new(queue.Name, await call.Client.Queues.CreateAsync(queue.Name, settings, call.Token));
        await call.CatchUpAsync();
        return result.Created
            ? TypedResults.Created($"{ApiRoutes.Prefix}/queues/{queue.Name}", result)
            : TypedResults.Ok(result);
    }

    internal static async Task<QueueInfo> DescribeAsync(ApiCall call, string group)
    {
        var (queue, partitions) = await call.RunAsync(caller => call.Admin.Groups.DescribeShareAsync(caller, group));
        string[] operations = call.OperationsOn(Resource.Group(group));
        string? deadLetters = operations.Contains(nameof(AclOperation.DescribeConfigs))
            ? call.Services.Options.Groups.Share.For(group, call.Services.Cluster.Image).DeadLetterTopic
            : null;
        bool isKnown = partitions.All(each => each.Error is null);
        return new QueueInfo(
            group, queue.State, isKnown ? partitions.Sum(each => each.Backlog) : null, deadLetters, operations,
            [.. queue.Members.Select(GroupMemberInfo.Of)], [.. partitions.Select(QueuePartition.Of)])
        {
            OwnsTopic = IsQueue(call, group),
        };
    }

    internal static async Task<NoContent> DeleteAsync(ApiCall call, string group, bool? force)
    {
        call.Require(AclOperation.Delete, Resource.Group(group));
        try
        {
            return await call.ChangeAsync(call.Client.Queues.DeleteAsync(group, force == true, call.Token));
        }
        catch (RequestException e) when (e.Code == ErrorCode.PolicyViolation)
        {
            throw new ProblemException(409, ErrorText.NameOf(e.Code), e.Message, "Drain it, or set force=true.");
        }
    }

    internal static Task<ResetResult> ResetAsync(ApiCall call, string group) =>
        GroupEndpoints.ResetOffsetsAsync(call, group, isShare: true);

    internal static async Task<RedriveResult> RedriveAsync(ApiCall call, string group)
    {
        if (string.IsNullOrWhiteSpace(group))
            throw Inputs.Invalid("a queue", group, "a name that is not blank");
        RedriveRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.RedriveRequest);
        if (request is not { Partition: null, Offset: null })
            return await SingleRedrive.RunAsync(call, group, request);
        if (!request.DryRun)
            call.Require(AclOperation.Write, Resource.TransactionalId($"{group}.redrive"));
        var options = new RedriveOptions
        {
            MaxRecords = request.Limit is { } limit ? Inputs.InRange("limit", limit, 1, long.MaxValue) : null,
            TargetTopic = request.TargetTopic,
            DeadLetterTopic = request.DeadLetterTopic,
            DryRun = request.DryRun,
        };
        await call.ReserveAsync(RedriveBytes);

        // Before it runs, because a redrive that fails or is cancelled may have moved records.
        if (!request.DryRun)
            call.Services.Audit.Changed(call.Context, "StartRedrive", $"{Resource.Group(group)}");
        return await call.Client.Queues.RedriveAsync(group, options, call.Token);
    }

    internal static bool IsQueue(ApiCall call, string name) =>
        call.Services.Cluster.Image.FindTopic(name) is { Settings.IsQueue: true };
}

internal sealed record NewQueue(
    string Name, int? Partitions = null, int? ReplicationFactor = null,
    [property: Description("The backlog limit per partition; -1 for none. Default 1 GiB.")] long? MaxBytes = null,
    [property: Description("Group and topic configs.")] Dictionary<string, JsonElement>? Configs = null,
    [property: Description("Turns an existing topic into the queue.")] bool ConvertTopic = false);

internal sealed record CreatedQueue(string Name, bool Created);

internal sealed record RedriveRequest(
    long? Limit = null, string? TargetTopic = null, bool DryRun = false, string? DeadLetterTopic = null,
    [property: Description("With offset: redrives only this record of the dead-letter topic.")] int? Partition = null,
    long? Offset = null);

internal sealed record QueueInfo(
    string Id, string State, long? Backlog, string? DeadLetterTopic, IReadOnlyList<string> Operations,
    IReadOnlyList<GroupMemberInfo> Members, IReadOnlyList<QueuePartition> Partitions)
{
    [Description("Whether the topic of this name is a queue, which is deleted with the group.")]
    public required bool OwnsTopic { get; init; }
}

internal sealed record QueuePartition(
    string Topic, int Partition, long? StartOffset, long? Backlog, long? InFlight, long? Delayed, long? OldestAgeMs)
{
    public required long PendingDeadLetters { get; init; }

    public required string? Error { get; init; }

    public static QueuePartition Of(PartitionBacklog each) => new(
        each.Partition.Topic, each.Partition.Partition, each.StartOffset, each.Backlog, each.InFlight,
        each.Delayed, each.OldestAgeMs)
    {
        PendingDeadLetters = each.PendingDeadLetters,
        Error = each.Error ?? each.DeadLetterError,
    };
}
