using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Admin;
using Broker.Server.Security;
using Broker.Server.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Topics and their partitions.</summary>
internal static class TopicEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder topics = api.MapGroup("").WithTags("Topics");
        topics.MapGet("/topics", ListAsync).WithName("listTopics").WithSummary("List topics");
        topics.MapPost("/topics", CreateAsync).Accepts<NewTopic>(JsonBody.MediaType)
            .WithName("createTopic").WithSummary("Create a topic");
        topics.MapGet("/topics/{topic}", DescribeAsync).WithName("getTopic").WithSummary("Describe a topic");
        topics.MapPatch("/topics/{topic}", ExpandAsync).Accepts<TopicChange>(JsonBody.MediaType)
            .WithName("addPartitions").WithSummary("Raise the partition count");
        topics.MapDelete("/topics/{topic}", DeleteAsync).WithName("deleteTopic")
            .WithSummary("Delete a topic; that of a queue with unfinished jobs or unread records needs force");
        topics.MapGet("/topics/{topic}/partitions", ListPartitionsAsync)
            .WithName("listPartitions").WithSummary("List leaders, replicas and offsets");
    }

    internal static async Task<Page<TopicInfo>> ListAsync(
        ApiCall call, string? search, [FromQuery(Name = "internal")] bool? withInternal, string? after, int? limit,
        string? sort, bool? descending, bool? usage)
    {
        IEnumerable<TopicImage> topics = (await call.RunAsync(caller => call.Admin.Topics.ListAsync(caller)))
            .Where(topic => withInternal == true || !InternalTopics.IsInternal(topic.Name))
            .Where(topic => Paging.Matches(topic.Name, search));
        return (await TopicListing.PageAsync(call, topics, sort, descending, usage == true, after, limit))
            .Select(each => Describe(call, each.Topic) with { Usage = each.Usage });
    }

    internal static async Task<Results<Created<CreatedTopic>, NoContent>> CreateAsync(ApiCall call, bool? dryRun)
    {
        NewTopic topic = await JsonBody.ReadAsync(call, ApiJson.Default.NewTopic);
        int factor =
            topic.ReplicationFactor is { } given ? Inputs.InRange("replicationFactor", given, 1, short.MaxValue) : -1;
        Dictionary<string, string?> configs = ConfigEndpoints.ValuesOf(topic.Configs ?? []);
        call.Admin.Topics.RequireWritable(call.Context, topic.Name, topic.ReplicationFactor, configs);
        var spec = new TopicWish(topic.Name, TopicId.Empty, topic.Partitions ?? -1, factor, [], [.. configs]);
        TopicId id = await call.RunAsync(caller => call.Admin.Topics.CreateAsync(caller, spec, dryRun == true));
        if (dryRun == true)
            return TypedResults.NoContent();
        await call.CatchUpAsync();
        return TypedResults.Created($"{ApiRoutes.Prefix}/topics/{topic.Name}", new CreatedTopic(topic.Name, $"{id}"));
    }

    internal static async Task<TopicInfo> DescribeAsync(ApiCall call, string topic)
    {
        await call.RequireTopicAsync(topic, AclOperation.Describe);
        return Describe(call, await call.RunAsync(caller => call.Admin.Topics.DescribeAsync(caller, topic)));
    }

    internal static async Task<NoContent> ExpandAsync(ApiCall call, string topic, bool? dryRun)
    {
        TopicChange change = await JsonBody.ReadAsync(call, ApiJson.Default.TopicChange);
        return await call.ChangeAsync(
            caller => call.Admin.Topics.AddPartitionsAsync(caller, topic, change.Partitions, dryRun == true));
    }

    internal static async Task<NoContent> DeleteAsync(ApiCall call, string topic, bool? force) =>
        force != true && await TryDeleteQueueAsync(call, topic)
            ? TypedResults.NoContent()
            : await call.ChangeAsync(caller => call.Admin.Topics.DeleteAsync(caller, topic));

    internal static async Task<Page<PartitionInfo>> ListPartitionsAsync(
        ApiCall call, string topic, string? after, int? limit, string? sort, bool? descending)
    {
        await call.RequireTopicAsync(topic, AclOperation.Describe);
        TopicAdmin topics = call.Admin.Topics;
        TopicImage found = await call.RunAsync(caller => topics.DescribeAsync(caller, topic));
        PartitionReplicas[] all = topics.PartitionsOf(found);
        var bounds = sort is "start_offset" or "end_offset"
            ? await call.RunAsync(caller => topics.FindBoundsAsync(caller, topic, all))
            : null;
        var page = new Sorting<PartitionReplicas>(sort, descending)
            .Number("partition", each => each.Index).Number("leader", each => ClusterEndpoints.IdOf(each.Leader))
            .Number("in_sync", each => each.InSync.Count)
            .Number("start_offset", each => bounds!.GetValueOrDefault(each.Index).Start)
            .Number("end_offset", each => bounds!.GetValueOrDefault(each.Index).End)
            .PageOf(all, each => Paging.KeyOf(topic, each.Index), after, limit);
        bounds ??= await call.RunAsync(caller => topics.FindBoundsAsync(caller, topic, page.Items));
        return page.Select(each => new PartitionInfo(
            each.Index, ClusterEndpoints.IdOf(each.Leader), each.Epoch.Value,
            ClusterEndpoints.IdsOf(each.Replicas), ClusterEndpoints.IdsOf(each.InSync),
            ClusterEndpoints.IdsOf(each.Offline))
        {
            StartOffset = bounds.GetValueOrDefault(each.Index).Start,
            EndOffset = bounds.GetValueOrDefault(each.Index).End,
        });
    }

    private static TopicInfo Describe(ApiCall call, TopicImage topic)
    {
        PartitionReplicas[] partitions = call.Admin.Topics.PartitionsOf(topic);
        return new(
            topic.Name, topic.Id.ToString(), InternalTopics.IsInternal(topic.Name), partitions.Length,
            partitions.Min(each => each.Replicas.Count),
            partitions.Count(each => each.Leader == BrokerId.None),
            partitions.Count(each => each.InSync.Count < each.Replicas.Count))
        {
            MinInSyncReplicas = call.Admin.Topics.MinInSyncOf(topic),
            Operations = call.OperationsOn(Resource.Topic(topic.Name)),
            Protections = CoveringProtection.Of(call, topic.Name),
        };
    }

    /// <returns>False if the topic is not that of a queue. Nothing is deleted then.</returns>
    private static async Task<bool> TryDeleteQueueAsync(ApiCall call, string topic)
    {
        ProposedChange change = new(ProposedChange.Delete, ProposedChange.Topic, topic) { SkipsUsage = true };
        try
        {
            return (await call.RunAsync(ProtectionOperations.Review, new([change]))).Reviews[0].IsQueue is true
                && (await call.RunAsync(QueueOperations.Delete, new(topic) { KeepsDeadLetters = true })).WasQueue;
        }
        catch (AdminException e) when (e.Cause?.Reason == RefusalReason.NotEmpty || e.Code == ErrorCode.NonEmptyGroup)
        {
            throw new ProblemException(
                409, ErrorText.NameOf(e.Code), $"The topic of queue '{topic}' was not deleted: {e.Message}",
                KafkaErrors.ForceRemedy)
            {
                Cause = e.Cause ?? new(RefusalReason.InUse, topic),
            };
        }
    }
}

internal sealed record NewTopic(
    string Name, int? Partitions = null, int? ReplicationFactor = null,
    Dictionary<string, JsonElement>? Configs = null);

internal sealed record CreatedTopic(string Name, string Id);

internal sealed record TopicChange(int Partitions);

internal sealed record TopicInfo(
    string Name, string Id, bool Internal, int PartitionCount, int ReplicationFactor, int Leaderless,
    int UnderReplicated)
{
    [Description("If it exceeds the replication factor, every write with acks=all is refused.")]
    public required int MinInSyncReplicas { get; init; }

    public required IReadOnlyList<string> Operations { get; init; }

    [Description("The protections that cover it. Empty if it is not protected.")]
    public required IReadOnlyList<CoveringProtection> Protections { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TopicUsageInfo? Usage { get; init; }
}

internal sealed record PartitionInfo(
    int Partition, int? Leader, int LeaderEpoch, int[] Replicas, int[] InSync, int[] Offline)
{
    public required long? StartOffset { get; init; }

    public required long? EndOffset { get; init; }
}
