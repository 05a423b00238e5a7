using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Client;
using Broker.HttpApi.Pipeline;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Security;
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
        topics.MapDelete("/topics/{topic}", DeleteAsync).WithName("deleteTopic").WithSummary("Delete a topic");
        topics.MapGet("/topics/{topic}/partitions", ListPartitionsAsync)
            .WithName("listPartitions").WithSummary("List leaders, replicas and offsets");
    }

    internal static async Task<Page<TopicInfo>> ListAsync(
        ApiCall call, string? search, [FromQuery(Name = "internal")] bool? withInternal, string? after, int? limit,
        string? sort, bool? descending, bool? usage)
    {
        TopicListing.Sort by = Inputs.Choice<TopicListing.Sort>("sort", sort) ?? TopicListing.Sort.Name;
        IEnumerable<TopicDescription> topics = (await call.Client.Admin.ListTopicsAsync(call.Token))
            .Where(topic => (withInternal == true || !topic.IsInternal) && Paging.Matches(topic.Name, search));
        return (await TopicListing.PageAsync(call, topics, by, descending == true, usage == true, after, limit))
            .Select(each => Describe(call, each.Topic) with { Usage = each.Usage });
    }

    internal static async Task<Created<CreatedTopic>> CreateAsync(ApiCall call)
    {
        NewTopic topic = await JsonBody.ReadAsync(call, ApiJson.Default.NewTopic);
        var settings = new TopicSettings
        {
            Partitions = topic.Partitions,
            ReplicationFactor = topic.ReplicationFactor is { } factor
                ? (short)Inputs.InRange("replicationFactor", factor, 1, short.MaxValue)
                : null,
            Configs = ConfigEndpoints.ValuesOf(topic.Configs ?? []),
        };
        TopicId id = await call.Client.Admin.CreateTopicAsync(topic.Name, settings, call.Token);
        await call.CatchUpAsync();
        return TypedResults.Created($"{ApiRoutes.Prefix}/topics/{topic.Name}", new CreatedTopic(topic.Name, $"{id}"));
    }

    internal static async Task<TopicInfo> DescribeAsync(ApiCall call, string topic)
    {
        await call.RequireTopicAsync(topic, AclOperation.Describe);
        return Describe(call, await call.Client.Admin.DescribeTopicAsync(topic, call.Token));
    }

    internal static async Task<NoContent> ExpandAsync(ApiCall call, string topic)
    {
        TopicChange change = await JsonBody.ReadAsync(call, ApiJson.Default.TopicChange);
        return await call.ChangeAsync(call.Client.Admin.AddPartitionsAsync(topic, change.Partitions, call.Token));
    }

    internal static Task<NoContent> DeleteAsync(ApiCall call, string topic) =>
        call.ChangeAsync(call.Client.Admin.DeleteTopicAsync(topic, call.Token));

    internal static async Task<Page<PartitionInfo>> ListPartitionsAsync(
        ApiCall call, string topic, string? after, int? limit)
    {
        await call.RequireTopicAsync(topic, AclOperation.Describe);
        TopicDescription found = await call.Client.Admin.DescribeTopicAsync(topic, call.Token);
        var page = Paging.Of(found.Partitions, each => Paging.KeyOf(topic, each.Index), after, limit);
        TopicPartition[] led =
            [.. page.Items.Where(p => p.Leader != BrokerId.None).Select(p => new TopicPartition(topic, p.Index))];
        var starts = await call.Lease.Bounds.FindAsync(led, StartPosition.Earliest, call.Token);
        var ends = await call.Lease.Bounds.FindAsync(starts.Keys, StartPosition.Latest, call.Token);
        return page.Select(each => new PartitionInfo(
            each.Index, ClusterEndpoints.IdOf(each.Leader), each.LeaderEpoch.Value,
            ClusterEndpoints.IdsOf(each.Replicas), ClusterEndpoints.IdsOf(each.InSync),
            ClusterEndpoints.IdsOf(each.Offline))
        {
            StartOffset = starts.TryGetValue(new(topic, each.Index), out Offset start) ? start.Value : null,
            EndOffset = ends.TryGetValue(new(topic, each.Index), out Offset end) ? end.Value : null,
        });
    }

    private static TopicInfo Describe(ApiCall call, TopicDescription topic) => new(
        topic.Name, topic.Id.ToString(), topic.IsInternal, topic.Partitions.Count,
        topic.Partitions.Min(each => each.Replicas.Count),
        topic.Partitions.Count(each => each.Leader == BrokerId.None),
        topic.Partitions.Count(each => each.InSync.Count < each.Replicas.Count))
    {
        Operations = call.OperationsOn(Resource.Topic(topic.Name)),
    };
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
    public required IReadOnlyList<string> Operations { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TopicUsageInfo? Usage { get; init; }
}

internal sealed record PartitionInfo(
    int Partition, int? Leader, int LeaderEpoch, int[] Replicas, int[] InSync, int[] Offline)
{
    public required long? StartOffset { get; init; }

    public required long? EndOffset { get; init; }
}
