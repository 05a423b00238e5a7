using System.ComponentModel;
using Broker.Client;
using Broker.Client.Groups;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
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
        groups.MapGet("/groups", (ApiCall call, string? search, string? after, int? limit) =>
            ListAsync(call, isShare: false, search, after, limit)).WithName("listGroups").WithSummary("List groups");
        groups.MapGet("/groups/{group}", DescribeAsync).WithName("getGroup").WithSummary("Describe members and lag");
        groups.MapDelete("/groups/{group}", DeleteAsync).WithName("deleteGroup").WithSummary("Delete an empty group");
        groups.MapGet("/groups/{group}/offsets", ListOffsetsAsync)
            .WithName("listGroupOffsets").WithSummary("List committed offsets and lag by partition");
        groups.MapPost("/groups/{group}/offsets/reset", ResetAsync).Accepts<ResetRequest>(JsonBody.MediaType)
            .WithName("resetGroupOffsets").WithSummary("Reset an empty group's offsets in one topic");
    }

    public static async Task<GroupPage> ListAsync(ApiCall call, bool isShare, string? search, string? after, int? limit)
    {
        GroupSurvey survey = await call.Client.Groups.ListAsync(call.Token);
        IEnumerable<GroupSummary> groups = survey.Groups
            .Where(group => (group.Type == "share") == isShare && Paging.Matches(group.Id, search))
            .Select(each => new GroupSummary(
                each.Id, each.Type, each.State, each.ProtocolType, each.Coordinator.Value));
        Page<GroupSummary> page = Paging.Of(groups, group => group.Id, after, limit);
        return new GroupPage(page.Items, page.Total, page.Next, ClusterEndpoints.IdsOf(survey.Silent.Keys.Order()));
    }

    internal static async Task<GroupInfo> DescribeAsync(ApiCall call, string group)
    {
        GroupDescription found = await call.Client.Groups.DescribeAsync(group, call.Token);
        bool isLagKnown = found.Progress.All(each => each.Committed is null || each.Lag is not null);
        return new GroupInfo(
            found.Id, found.State, found.ProtocolType, found.Protocol, found.Coordinator.Value,
            isLagKnown ? found.Progress.Sum(each => each.Lag) : null, [.. found.Members.Select(GroupMemberInfo.Of)])
        {
            Operations = call.OperationsOn(Resource.Group(group)),
        };
    }

    internal static async Task<NoContent> DeleteAsync(ApiCall call, string group)
    {
        await call.Client.Groups.DeleteAsync(group, call.Token);
        return TypedResults.NoContent();
    }

    internal static async Task<Page<GroupOffset>> ListOffsetsAsync(
        ApiCall call, string group, string? after, int? limit)
    {
        GroupDescription found = await call.Client.Groups.DescribeAsync(group, call.Token);
        IEnumerable<GroupOffset> offsets = found.Progress.Select(each => new GroupOffset(
            each.Partition.Topic, each.Partition.Partition, each.Committed?.Value, each.LogEnd?.Value, each.Lag,
            each.Owner));
        return Paging.Of(offsets, each => Paging.KeyOf(each.Topic, each.Partition), after, limit);
    }

    internal static Task<ResetResult> ResetAsync(ApiCall call, string group) =>
        ResetOffsetsAsync(call, group, isShare: false);

    public static async Task<ResetResult> ResetOffsetsAsync(ApiCall call, string group, bool isShare)
    {
        ResetRequest request = await JsonBody.ReadAsync(call, ApiJson.Default.ResetRequest);
        StartPosition target = request.Target();
        AclOperation operation = request.DryRun ? AclOperation.Describe : AclOperation.Read;
        call.Require(operation, Resource.Group(group));
        TopicImage topic = await call.RequireTopicAsync(request.Topic, operation);
        HashSet<int>? only = request.Partitions?.Select(index => Inputs.Partition(topic, index)).ToHashSet();
        IReadOnlyList<OffsetReset> all = isShare
            ? await call.Client.Queues.PlanResetAsync(group, topic.Name, target, call.Token)
            : await call.Client.Groups.PlanResetAsync(group, topic.Name, target, call.Token);
        OffsetReset[] plan = [.. all.Where(each => only?.Contains(each.Partition.Partition) != false)];
        if (!request.DryRun && isShare)
        {
            // The coordinator audits this change.
            await call.Client.Queues.ResetAsync(group, plan, CancellationToken.None);
        }
        else if (!request.DryRun)
        {
            await call.Client.Groups.ResetAsync(group, plan, CancellationToken.None);
            call.Services.Audit.Changed(call.Context, "ResetOffsets", $"{Resource.Group(group)}", topic.Name);
        }

        return new ResetResult(
            !request.DryRun,
            [.. plan.Select(p => new ResetOffset(topic.Name, p.Partition.Partition, p.From?.Value, p.To.Value))]);
    }
}

internal sealed record GroupPage(
    IReadOnlyList<GroupSummary> Items, int Total, string? Next,
    [property: Description("Brokers that did not respond. Their groups are missing.")] int[] Unavailable);

internal sealed record GroupSummary(string Id, string Type, string State, string ProtocolType, int Coordinator);

internal sealed record GroupInfo(
    string Id, string State, string ProtocolType, string Protocol, int Coordinator, long? Lag,
    IReadOnlyList<GroupMemberInfo> Members)
{
    public required IReadOnlyList<string> Operations { get; init; }
}

internal sealed record GroupMemberInfo(
    string Id, string? InstanceId, string ClientId, string Host, IReadOnlyList<TopicPartition> Assignment)
{
    public static GroupMemberInfo Of(MemberDescription member) =>
        new(member.Id, member.InstanceId, member.ClientId, member.Host.TrimStart('/'), member.Assigned ?? []);
}

internal sealed record GroupOffset(
    string Topic, int Partition, long? Committed, long? EndOffset, long? Lag, string? Member);

internal sealed record ResetRequest(
    string Topic, [property: Description("earliest or latest. Pass one of to, offset and time.")] string? To = null,
    long? Offset = null, long? Time = null, int[]? Partitions = null, bool DryRun = false)
{
    public StartPosition Target() => (To, Offset, Time) switch
    {
        ("earliest", null, null) => StartPosition.Earliest,
        ("latest", null, null) => StartPosition.Latest,
        (null, { } offset, null) => StartPosition.At(new(Inputs.InRange("offset", offset, 0, long.MaxValue))),
        (null, null, { } time) => StartPosition.From(Inputs.Time("time", time)),
        _ => throw ProblemException.Invalid(
            "The target is missing, invalid or ambiguous.", "Send one of: to (earliest or latest), offset, time."),
    };
}

internal sealed record ResetResult(bool Applied, IReadOnlyList<ResetOffset> Offsets);

internal sealed record ResetOffset(string Topic, int Partition, long? From, long To);
