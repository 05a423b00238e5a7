using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Monitoring;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.RaftState;

/// <summary>The live state of Raft groups. Reading it needs no quorum and wakes no hibernating group.</summary>
internal static class RaftEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder raft = api.MapGroup("/raft").WithTags("Raft");
        raft.MapGet("/links", ListLinksAsync).WithName("listBrokerLinks")
            .WithSummary("List the links between brokers, with their directions and round trips");
        raft.MapGet("/metadata", GetMetadataAsync).WithName("getMetadataRaftGroup")
            .WithSummary("Describe the metadata group's leader, members and elections");
        raft.MapGet("/partitions", ListAsync).WithName("listRaftGroups")
            .WithSummary("List the Raft groups of partitions");
        raft.MapGet("/partitions/{topic}/{partition}", GetAsync).WithName("getRaftGroup")
            .WithSummary("Describe a partition's leader, replicas and elections");
    }

    internal static async Task<LinkList> ListLinksAsync(ApiCall call) =>
        new([.. (await call.RunAsync(HealthOperations.DescribeLinks, new())).Select(LinkInfo.Of)]);

    internal static async Task<RaftGroup> GetMetadataAsync(ApiCall call)
    {
        call.RequireCluster(AclOperation.Describe);
        var (error, quorum) = await call.Services.ClusterService.DescribeQuorumAsync(call.Context);
        if (quorum is null)
            throw KafkaErrors.Of(error.Code, error.Message!);

        MetadataElection[]?[] elections = await Task.WhenAll(quorum.Members.Where(member => member.LogEnd >= 0)
            .Select(member => call.Services.Reports.ElectionsAsync(member.Broker, call.Token)));
        return MetadataGroup.Describe(
            call.Services.Cluster.Image.ClusterId, quorum, elections.SelectMany(each => each ?? []), Now(call));
    }

    internal static async Task<RaftGroup> GetAsync(ApiCall call, string topic, int partition)
    {
        call.RequireCluster(AclOperation.Describe);
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Describe);
        var group = new Group(image, Inputs.Partition(image, partition));
        return (await DescribeAsync(call, [group]))[group.Id];
    }

    internal static async Task<Page<RaftGroup>> ListAsync(
        ApiCall call, string? topic, string? search, bool? degraded, string? after, int? limit,
        [FromQuery(Name = "internal")] bool? withInternal)
    {
        call.RequireCluster(AclOperation.Describe);
        IEnumerable<TopicImage> topics = topic is not null
            ? [await call.RequireTopicAsync(topic, AclOperation.Describe)]
            : call.Services.Cluster.Image.Topics.Values
                .Where(each => withInternal == true || !InternalTopics.IsInternal(each.Name))
                .Where(each => call.Services.Authorizer.CanSeeTopic(call.Context, each.Name));
        IEnumerable<Group> groups = topics
            .SelectMany(each => Enumerable.Range(0, each.Partitions.Count), (each, index) => new Group(each, index))
            .Where(group => search is null || Paging.Matches($"{group.Topic.Name}-{group.Index}", search))
            .Where(group => degraded != true || IsDegraded(call, group));

        Page<Group> page = Paging.Of(groups, group => Paging.KeyOf(group.Topic.Name, group.Index), after, limit);
        Dictionary<TopicPartition, RaftGroup> described = await DescribeAsync(call, page.Items);
        return page.Select(group => described[group.Id]);
    }

    private static long Now(ApiCall call) => call.Services.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private static bool IsDegraded(ApiCall call, Group group)
    {
        IClusterView cluster = call.Services.Cluster;
        return cluster.LeaderOf(group.Topic, group.Index).Leader == BrokerId.None || !group.Image.Replicas.All(
            id => group.Image.InSync.Contains(id) && cluster.IsAlive(id) && call.Services.Reports.IsConnected(id));
    }

    private static async Task<Dictionary<TopicPartition, RaftGroup>> DescribeAsync(
        ApiCall call, IReadOnlyList<Group> groups)
    {
        ReplicasResponse response =
            await call.RunAsync(HealthOperations.DescribeReplicas, new([.. groups.Select(group => group.Id)]));
        ILookup<TopicPartition, ReplicaReport> reports = response.Replicas.ToLookup(each => each.Partition);
        return groups.ToDictionary(group => group.Id, group => PartitionGroups.Describe(
            group.Topic, group.Index, [.. reports[group.Id]], response.Unreachable, Now(call)));
    }

    private sealed record Group(TopicImage Topic, int Index)
    {
        public TopicPartition Id => new(Topic.Name, Index);

        public PartitionImage Image => Topic.Partitions[Index];
    }
}
