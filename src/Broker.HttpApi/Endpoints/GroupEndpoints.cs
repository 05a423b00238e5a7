using System.ComponentModel;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Queues;
using Broker.HttpApi.Records;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Lag;
using Broker.Server.Admin;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>Consumer groups, their lag, and offset resets.</summary>
internal static class GroupEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder groups = api.MapGroup("").WithTags("Groups");
        groups.MapGet("/groups", GroupListing.ListAsync).WithName("listGroups").WithSummary("List groups");
        groups.MapGet("/groups/{group}", DescribeAsync).WithName("getGroup").WithSummary("Describe members and lag");
        groups.MapDelete("/groups/{group}", DeleteAsync).WithName("deleteGroup").WithSummary("Delete an empty group");
        groups.MapGet("/groups/{group}/offsets", ListOffsetsAsync)
            .WithName("listGroupOffsets").WithSummary("List committed offsets and lag by partition");
        groups.MapPost("/groups/{group}/offsets/reset", ResetAsync).Accepts<ResetRequest>(JsonBody.MediaType)
            .WithName("resetGroupOffsets").WithSummary("Reset an empty group's offsets in one topic");
        groups.MapDelete("/groups/{group}/offsets/{topic}", DeleteOffsetsAsync).WithName("deleteGroupOffsets")
            .WithSummary("Delete the offsets of a topic that no member is subscribed to; dryRun only lists them");
    }

    internal static async Task<GroupInfo> DescribeAsync(ApiCall call, string group)
    {
        var (found, partitions) = await call.RunAsync(caller => call.Admin.Groups.DescribeAsync(caller, group));
        bool isLagKnown = partitions.All(each => each.Lag is not null);
        return new GroupInfo(
            group, found.State, found.ProtocolType, found.Protocol, found.Coordinator.Value,
            isLagKnown ? partitions.Sum(each => each.Lag) : null, [.. found.Members.Select(GroupMemberInfo.Of)])
        {
            Operations = call.OperationsOn(Resource.Group(group)),
            LagStatus = (await GroupListing.StatusesAsync(call))(group),
            Streams = await call.RunAsync(caller => call.Admin.Groups.DescribeStreamsAsync(caller, group, found)),
        };
    }

    internal static Task<NoContent> DeleteAsync(ApiCall call, string group) =>
        call.RunAsync(caller => call.Admin.Groups.DeleteAsync(caller, group));

    internal static async Task<Page<GroupOffset>> ListOffsetsAsync(
        ApiCall call, string group, string? after, int? limit, string? sort, bool? descending)
    {
        var (_, partitions) = await call.RunAsync(caller => call.Admin.Groups.DescribeAsync(caller, group));
        return new Sorting<GroupOffset>(sort, descending)
            .Text("topic", each => each.Topic).Number("partition", each => each.Partition)
            .Number("committed", each => each.Committed).Number("end_offset", each => each.EndOffset)
            .Number("lag", each => each.Lag)
            .PageOf(partitions.Select(GroupOffset.Of), each => Paging.KeyOf(each.Topic, each.Partition), after, limit);
    }

    internal static async Task<DeletedOffsets> DeleteOffsetsAsync(
        ApiCall call, string group, string topic, bool? dryRun)
    {
        bool isDryRun = dryRun == true;
        call.Require(isDryRun ? AclOperation.Describe : AclOperation.Delete, Resource.Group(group));
        await call.RequireTopicAsync(topic, isDryRun ? AclOperation.Describe : AclOperation.Read);
        var partitions = await call.RunAsync(
            caller => call.Admin.Groups.DeleteOffsetsAsync(caller, group, topic, isDryRun));
        return new(!isDryRun, [.. partitions.Select(GroupOffset.Of)]);
    }

    internal static Task<ResetResult> ResetAsync(ApiCall call, string group) =>
        ResetOffsetsAsync(call, group, isShare: false);

    public static async Task<ResetResult> ResetOffsetsAsync(ApiCall call, string group, bool isShare)
    {
        ResetRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.ResetRequest);
        (long? offset, long timestamp) = request.Target();
        AclOperation operation = request.DryRun ? AclOperation.Describe : AclOperation.Read;
        call.Require(operation, Resource.Group(group));
        TopicImage topic = await call.RequireTopicAsync(request.Topic, operation);
        var offsets = request.Offsets is { } listed ? RecordPosition.ByPartition("offsets", listed, topic) : null;
        int[] partitions =
        [
            .. offsets?.Keys ?? request.Partitions?.Select(index => Inputs.Partition(topic, index)).Distinct()
                ?? Enumerable.Range(0, topic.Partitions.Count),
        ];
        offsets ??= offset is { } same ? partitions.ToDictionary(index => index, _ => same) : null;
        OffsetResetSpec spec = new(group, topic, partitions, offsets, timestamp)
        {
            IsShare = isShare,
            IsDryRun = request.DryRun,
        };
        var plan = await call.RunAsync(caller => call.Admin.Groups.ResetAsync(caller, spec));
        return new(!request.DryRun, [.. plan.Select(p => new ResetOffset(topic.Name, p.Partition, p.From, p.To))]);
    }
}

internal sealed record GroupPage(
    IReadOnlyList<GroupSummary> Items, int Total, string? Next,
    [property: Description("Brokers that did not respond. Their groups are missing.")] int[] Unavailable)
{
    public static GroupPage Of(ApiCall call, Page<GroupSummary> page, BrokerId[] silent) => new(
        page.Items, page.Total, page.Next,
        ClusterEndpoints.IdsOf(silent.Union(call.Admin.Groups.FindLostCoordinators()).Order()));
}

internal sealed record GroupSummary(string Id, string Type, string State, string ProtocolType, int Coordinator)
{
    [Description("For a consumer group, with usage=true.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GroupUsageInfo? Usage { get; init; }

    [Description("For a queue, with usage=true.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public QueueUsageInfo? QueueUsage { get; init; }

    [Description("For a queue that was declared in a virtual host.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DeclaredName? DeclaredAs { get; init; }

    public static GroupSummary Of(CoordinatedGroup group) =>
        new(group.Id, group.Type, group.State, group.ProtocolType, group.Coordinator.Value);
}

internal sealed record GroupInfo(
    string Id, string State, string ProtocolType, string Protocol, int Coordinator, long? Lag,
    IReadOnlyList<GroupMemberInfo> Members)
{
    public required IReadOnlyList<string> Operations { get; init; }

    [Description("Null if it is unknown.")]
    public LagStatus? LagStatus { get; init; }

    [Description("The topology and tasks of a Kafka Streams application. Null for other groups.")]
    public StreamsDetails? Streams { get; init; }
}

internal sealed record GroupMemberInfo(
    string Id, string? InstanceId, string ClientId, string Host, IReadOnlyList<TopicPartition> Assignment)
{
    public static GroupMemberInfo Of(AssignedMember member) =>
        new(member.Id, member.InstanceId, member.ClientId, member.Host.TrimStart('/'), member.Assignment);
}

internal sealed record GroupOffset(
    string Topic, int Partition, long? Committed, long? EndOffset, long? Lag, string? Member)
{
    public static GroupOffset Of(ConsumedPartition each) =>
        new(each.Partition.Topic, each.Partition.Partition, each.Committed, each.End, each.Lag, each.Member);
}

internal sealed record DeletedOffsets(bool Applied, IReadOnlyList<GroupOffset> Offsets);

internal sealed record ResetRequest(
    string Topic, [property: Description("earliest or latest. Pass one of to, offset and time.")] string? To = null,
    long? Offset = null, long? Time = null, int[]? Partitions = null, bool DryRun = false,
    [property: Description("Instead of a target and partitions: exactly these, such as the result of a dry run.")]
    IReadOnlyList<RecordPosition>? Offsets = null)
{
    public (long? Offset, long Timestamp) Target() => (To, Offset, Time) switch
    {
        (null, null, null) when Offsets is not null && Partitions is null => (null, 0),
        _ when Offsets is not null => throw ProblemException.Invalid(
            "The target is ambiguous.", "Send offsets without to, offset, time and partitions."),
        ("earliest", null, null) => (null, ReadPosition.Earliest),
        ("latest", null, null) => (null, ReadPosition.Latest),
        (null, { } offset, null) => (Inputs.InRange("offset", offset, 0, long.MaxValue), 0),
        (null, null, { } time) => (null, Inputs.Time("time", time).ToUnixTimeMilliseconds()),
        _ => throw ProblemException.Invalid(
            "The target is missing, invalid or ambiguous.", "Send one of: to (earliest or latest), offset, time."),
    };
}

internal sealed record ResetResult(bool Applied, IReadOnlyList<ResetOffset> Offsets);

internal sealed record ResetOffset(string Topic, int Partition, long? From, long To);
