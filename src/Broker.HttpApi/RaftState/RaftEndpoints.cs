using Broker.Client;
using Broker.Client.Health;
using Broker.Client.Replicas;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Controller;
using Broker.Server.Monitoring;
using Broker.Server.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.RaftState;

/// <summary>The live state of Raft groups. Reading it needs no quorum and wakes no hibernating group.</summary>
internal static class RaftEndpoints
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(3);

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

    internal static async Task<LinkList> ListLinksAsync(ApiCall call)
    {
        call.RequireCluster(AclOperation.Describe);
        return new([.. (await ClusterHealthCheck.DescribeLinksAsync(call.Client, call.Token)).Select(LinkInfo.Of)]);
    }

    internal static async Task<RaftGroup> GetMetadataAsync(ApiCall call)
    {
        call.RequireCluster(AclOperation.Describe);
        var (error, quorum) = await call.Services.ClusterService.DescribeQuorumAsync(call.Context);
        if (quorum is null)
            throw KafkaErrors.Of(error.Code, error.Message!);

        MetadataElection[]?[] elections = await Task.WhenAll(quorum.Members.Where(member => member.LogEnd >= 0)
            .Select(member => call.Node.Reports!.ElectionsAsync(member.Broker, call.Token)));
        return MetadataGroup.Describe(
            call.Services.Cluster.Image.ClusterId, quorum, elections.SelectMany(each => each ?? []), Now(call));
    }

    internal static async Task<RaftGroup> GetAsync(ApiCall call, string topic, int partition)
    {
        call.RequireCluster(AclOperation.Describe);
        TopicImage image = await call.RequireTopicAsync(topic, AclOperation.Describe);
        var group = new Group(image, Inputs.Partition(image, partition));
        return PartitionGroups.Describe(group.Topic, group.Index, await SurveyAsync(call, [group]), Now(call));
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
        ReplicaSurvey survey = await SurveyAsync(call, page.Items);
        return page.Select(group => PartitionGroups.Describe(group.Topic, group.Index, survey, Now(call)));
    }

    private static long Now(ApiCall call) => call.Services.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private static bool IsDegraded(ApiCall call, Group group)
    {
        IClusterView cluster = call.Services.Cluster;
        return cluster.LeaderOf(group.Topic, group.Index).Leader == BrokerId.None || !group.Image.Replicas.All(
            id => group.Image.InSync.Contains(id) && cluster.IsAlive(id) && call.Node.Reports!.IsConnected(id));
    }

    // Brokers are queried concurrently, so that one that hangs does not delay the others' reports.
    private static async Task<ReplicaSurvey> SurveyAsync(ApiCall call, IReadOnlyList<Group> groups)
    {
        var results = await Task.WhenAll(groups
            .SelectMany(group => group.Image.Replicas, (group, broker) => (group.Id, Broker: broker))
            .GroupBy(each => each.Broker, each => each.Id)
            .Select(async hosted => (Broker: hosted.Key, Reports: await QueryAsync(call, hosted.Key, [.. hosted]))));
        return new ReplicaSurvey(
            results.Where(result => result.Reports is not null).SelectMany(result => result.Reports!)
                .GroupBy(report => report.Key, report => report.Value)
                .ToDictionary(each => each.Key, IReadOnlyList<ReplicaDescription> (each) => [.. each]),
            results.Where(result => result.Reports is null)
                .ToDictionary(result => result.Broker, _ => RaftReplica.Unreachable));
    }

    private static async Task<IReadOnlyDictionary<TopicPartition, ReplicaDescription>?> QueryAsync(
        ApiCall call, BrokerId id, TopicPartition[] partitions)
    {
        if (!call.Node.Reports!.IsConnected(id) || !call.Services.Cluster.Image.Brokers.TryGetValue(id, out var broker))
            return null;

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        timeout.CancelAfter(ReportTimeout);
        try
        {
            var target = new BrokerDescription(id, BrokerAddresses.OfTunnel(broker), broker.Rack);
            return await call.Client.Replicas.DescribeAsync(target, partitions, timeout.Token);
        }
        catch (Exception error) when (error is UnreachableException or RequestException or OperationCanceledException)
        {
            call.Lease.Retire();
            return null;
        }
    }

    private sealed record Group(TopicImage Topic, int Index)
    {
        public TopicPartition Id => new(Topic.Name, Index);

        public PartitionImage Image => Topic.Partitions[Index];
    }
}
