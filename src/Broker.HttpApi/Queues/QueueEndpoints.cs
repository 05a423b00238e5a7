using System.ComponentModel;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Lag;
using Broker.Server.Exchanges.Services;
using Broker.Server.Monitoring;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Queues;

/// <summary>Work queues, which are share groups.</summary>
internal static class QueueEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder queues = api.MapGroup("").WithTags("Queues");
        queues.MapGet("/queues", QueueListing.ListAsync).WithName("listQueues").WithSummary("List share groups");
        queues.MapPost("/queues", CreateAsync).Accepts<NewQueue>(JsonBody.MediaType)
            .WithName("createQueue").WithSummary("Create a queue with its dead-letter topic, unless it exists");
        queues.MapGet("/queues/{group}", DescribeAsync).WithName("getQueue").WithSummary("Describe the backlog");
        queues.MapGet("/queues/{group}/bindings", ExchangeEndpoints.ListBindingsToAsync)
            .WithName("listQueueBindings").WithSummary("List the bindings that lead to a queue");
        queues.MapPatch("/queues/{group}", ConfigureAsync).Accepts<QueueChange>(JsonBody.MediaType)
            .WithName("configureQueue").WithSummary("Change a queue's policies and configs");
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
        queues.MapGet("/queues/{group}/jobs", JobEndpoints.PeekAsync)
            .WithName("peekJobs").WithSummary("Show unfinished jobs without taking them");
        queues.MapPost("/queues/{group}/purge", JobEndpoints.PurgeAsync).Accepts<QueuePurge>(JsonBody.MediaType)
            .WithName("purgeJobs").WithSummary("Discard the jobs that no worker holds");
        queues.MapPost("/queues/{group}/trim", JobEndpoints.TrimAsync)
            .WithName("trimQueue").WithSummary("Delete the finished jobs that other groups have not read yet");
        queues.MapPost("/queues/{group}/release", JobEndpoints.ReleaseAsync).Accepts<QueueRelease>(JsonBody.MediaType)
            .WithName("releaseJobs").WithSummary("Detach stalled consumers, so that other workers get their jobs");
        queues.MapGet("/queues/{group}/dead-letters/waiting", JobEndpoints.FindWaitingLettersAsync)
            .WithName("findWaitingDeadLetters")
            .WithSummary("Select the dead letters that still wait, among offsets such as 0:15,2:7");
        queues.MapPost("/queues/{group}/redrive", RedriveAsync).Accepts<RedriveRequest>(JsonBody.MediaType)
            .WithName("redrive").WithSummary("Send dead letters back to their topics");
    }

    internal static async Task<Results<Created<CreatedQueue>, Ok<CreatedQueue>>> CreateAsync(ApiCall call)
    {
        NewQueue queue = await JsonBody.ReadAsync(call, ApiJson.Default.NewQueue);
        CreateQueueRequest request = new(
            queue.Name,
            queue.Partitions,
            queue.ReplicationFactor is { } factor
                ? (short)Inputs.InRange("replicationFactor", factor, 1, short.MaxValue)
                : null,
            queue.MaxBytes,
            queue.ToConfigs(),
            queue.ConvertTopic);
        call.Admin.Topics.RequireWritable(call.Context, queue.Name, request.ReplicationFactor, queue.ToConfigs());
        CreatedQueue result = new(queue.Name, (await call.RunAsync(QueueOperations.Create, request)).Created);
        return result.Created
            ? TypedResults.Created($"{ApiRoutes.Prefix}/queues/{queue.Name}", result)
            : TypedResults.Ok(result);
    }

    internal static async Task<QueueInfo> DescribeAsync(ApiCall call, string group)
    {
        if (await call.RunAsync(caller => call.Admin.Queues.FindTransientAsync(caller, group)) is { } row)
        {
            CallContext counting = call.Context with { Timeout = QueueListing.CountTimeout };
            await call.Admin.Queues.Counter.ReadAllAsync(counting, [row]);

            // A transient queue has no group, so the ACLs of its topic name and its declared name apply.
            string[] allowed = call.OperationsOn(TopologyAccess.ResourceOf(row.Queue.Declaration!));
            return QueueInfo.Of(group, row.Queue, row.Group.State, allowed, row.Depth, new([], null)) with
            {
                DeclaredAs = DeclaredName.Of(row.Queue),
                ConsumerCount = row.Consumers,
            };
        }

        var (found, partitions) = await call.RunAsync(caller => call.Admin.Groups.DescribeShareAsync(caller, group));
        QueueUsage usage = await call.RunAsync(QueueOperations.DescribeUsage, new(group));
        QueueImage queue = call.Services.Cluster.Image.GroupOf(group);
        string[] operations = call.OperationsOn(Resource.Group(group));
        return QueueInfo.Of(group, queue, found.State, operations, QueuePartition.Sum(partitions), usage) with
        {
            DeadLetterTopic = operations.Contains(nameof(AclOperation.DescribeConfigs))
                ? queue.Rules.DeadLetterTopic
                : null,
            Members = [.. found.Members.Select(GroupMemberInfo.Of)],
            Partitions = partitions,
            LagStatus = (await GroupListing.StatusesAsync(call))(group),
            Protections = queue.Protections.Any() ? CoveringProtection.Of(call, group) : [],
            DeclaredAs = call.Services.Authorizer.CanSeeTopic(call.Context, group) ? DeclaredName.Of(queue) : null,
            ConsumerCount = QueueReceiver.Count(found.Members.Length, usage.Consumers),
        };
    }

    internal static async Task<NoContent> ConfigureAsync(ApiCall call, string group)
    {
        QueueChange change = await JsonBody.ReadAsync(call, ApiJson.Default.QueueChange);
        await call.ConfirmAsync(
            call.RunAsync(QueueOperations.Configure, new(group, change.ToConfigs(), ResetsOverflow: true)));
        return TypedResults.NoContent();
    }

    internal static async Task<NoContent> DeleteAsync(ApiCall call, string group, bool? force)
    {
        try
        {
            if ((await call.RunAsync(QueueOperations.Delete, new(group, force == true))).KeptTopic is { } kept)
                call.Http.Response.Headers["X-Kept-Topic"] = kept;
            return TypedResults.NoContent();
        }
        catch (AdminException e) when (e.Cause?.Reason == RefusalReason.NotEmpty)
        {
            throw new ProblemException(409, ErrorText.NameOf(e.Code), DetailOf(e), KafkaErrors.ForceRemedy)
            {
                Cause = e.Cause,
            };
        }
        catch (AdminException e) when (e.Code == ErrorCode.NonEmptyGroup)
        {
            throw KafkaErrors.Of(e.Result, DetailOf(e));
        }

        string DetailOf(AdminException refusal) => $"Queue '{group}' was not deleted: {refusal.Message}";
    }

    internal static Task<ResetResult> ResetAsync(ApiCall call, string group) =>
        GroupEndpoints.ResetOffsetsAsync(call, group, isShare: true);

    internal static async Task<RedriveResult> RedriveAsync(ApiCall call, string group)
    {
        if (string.IsNullOrWhiteSpace(group))
            throw Inputs.Invalid("a queue", group, "a name that is not blank");
        RedriveRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.RedriveRequest);
        RedriveResponse result = await (request is { Partition: null, Offset: null }
            ? RedriveAllAsync(call, group, request)
            : RedriveOneAsync(call, group, request));
        return new(result.DeadLetterTopic, result.Redriven, result.Skipped, result.IsComplete);
    }

    private static async Task<RedriveResponse> RedriveAllAsync(ApiCall call, string group, RedriveRequest request)
    {
        long? limit = request.Limit is { } given ? Inputs.InRange("limit", given, 1, long.MaxValue) : null;
        RedriveResponse? step = null;
        try
        {
            do
            {
                call.Token.ThrowIfCancellationRequested();
                string? source = step?.DeadLetterTopic ?? request.DeadLetterTopic;
                step = await call.RunAsync(
                    QueueOperations.Redrive,
                    new(group, source, request.TargetTopic, limit, request.DryRun, step?.Cursor));
            }
            while (step.Cursor is not null);

            return step;
        }
        catch (AdminException e) when (step is not null)
        {
            throw KafkaErrors.Of(
                e.Result, $"The redrive stopped after {CountText.Of(step.Redriven, "record")}: {e.Message}");
        }
        catch (AdminException e) when (e.Code == ErrorCode.InvalidConfig)
        {
            throw KafkaErrors.Of(e.Result, $"Group '{group}' cannot be redriven: {e.Message}");
        }
    }

    private static async Task<RedriveResponse> RedriveOneAsync(ApiCall call, string group, RedriveRequest request)
    {
        if (request is not { Partition: { } partition, Offset: { } offset, Limit: null })
            throw ProblemException.Invalid("The record is ambiguous.", "Send partition and offset, without limit.");
        Inputs.InRange("offset", offset, 0, long.MaxValue);
        call.RequireQuota(ClientQuota.ConsumerByteRate);
        try
        {
            return await call.RunAsync(
                QueueOperations.RedriveRecord,
                new(group, partition, offset, request.DeadLetterTopic, request.TargetTopic, request.DryRun,
                    Repeats: !request.OnlyIfWaiting));
        }
        catch (AdminException e) when (e.Code == ErrorCode.InvalidConfig)
        {
            throw ProblemException.Invalid($"'{group}' has no dead-letter topic.", "Send deadLetterTopic.");
        }
    }
}

internal sealed record NewQueue(
    string Name, int? Partitions = null, int? ReplicationFactor = null,
    [property: Description("The backlog limit per partition; -1 for none. Default 1 GiB.")] long? MaxBytes = null,
    [property: Description("Turns an existing topic into the queue.")] bool ConvertTopic = false) : QueueChange;

internal sealed record CreatedQueue(string Name, bool Created);

internal sealed record RedriveRequest(
    long? Limit = null, string? TargetTopic = null, bool DryRun = false, string? DeadLetterTopic = null,
    [property: Description("With offset: redrives only this record of the dead-letter topic.")] int? Partition = null,
    long? Offset = null,
    [property: Description("With offset: false also copies a finished dead letter.")] bool OnlyIfWaiting = true);

internal sealed record RedriveResult(string DeadLetterTopic, long Redriven, long Skipped, bool IsComplete);

internal sealed record QueueInfo(
    string Id, string State, long? Backlog, string? DeadLetterTopic, IReadOnlyList<string> Operations,
    IReadOnlyList<GroupMemberInfo> Members, IReadOnlyList<QueuePartition> Partitions)
{
    [Description("Whether the topic of this name is a queue, which is deleted with the group.")]
    public required bool OwnsTopic { get; init; }

    [Description("Null if it is unknown, and for a transient queue.")]
    public LagStatus? LagStatus { get; init; }

    [Description("Null unless it was declared in a virtual host.")]
    public DeclaredName? DeclaredAs { get; init; }

    [Description("The protections that cover its jobs. Empty if it is not protected.")]
    public required IReadOnlyList<CoveringProtection> Protections { get; init; }

    [Description("The AMQP and HTTP consumers, which are not members.")]
    public required IReadOnlyList<QueueReceiver> Consumers { get; init; }

    [Description("The consumers of all protocols. Null if unknown.")]
    public int? ConsumerCount { get; init; }

    [Description("The part of the backlog that consumers or transactions hold. Null if unknown.")]
    public required long? InFlight { get; init; }

    [Description("The part of the backlog that waits for a time or for its delayed exchange. Null if unknown.")]
    public required long? Delayed { get; init; }

    [Description("The part of the backlog that waits for its dead-letter destination. Null if unknown.")]
    public required long? PendingDeadLetters { get; init; }

    [Description("Those that were neither redriven nor received. Null if unknown.")]
    public required long? DeadLetters { get; init; }

    [Description("A number is null if its policy is off. Null without DescribeConfigs.")]
    public required QueuePolicies? Policies { get; init; }

    [Description("The exclusive or single active consumer, if there is one.")]
    public required ActiveConsumer? ActiveConsumer { get; init; }

    [Description("The other groups that keep finished jobs on disk, because they have not read them.")]
    public required IReadOnlyList<QueueReader> Readers { get; init; }

    public static QueueInfo Of(
        string id, QueueImage queue, string state, string[] operations, QueueDepth? depth, QueueUsage usage) =>
        new(id, state, depth?.Backlog, null, operations, [], [])
        {
            OwnsTopic = queue.Kind.OwnsTopic,
            Protections = [],
            Consumers = usage.Consumers,
            DeadLetters = usage.DeadLetters,
            Policies = usage.Policies,
            ActiveConsumer = usage.ActiveConsumer,
            Readers = usage.Readers ?? [],
            InFlight = depth?.Unacknowledged,
            Delayed = depth?.Delayed,
            PendingDeadLetters = depth?.PendingDeadLetters,
        };
}
