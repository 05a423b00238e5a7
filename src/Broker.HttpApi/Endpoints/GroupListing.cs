using System.ComponentModel;
using Broker.HttpApi.Statistics;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Lag;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;

namespace Broker.HttpApi.Endpoints;

/// <summary>Sorts and pages consumer groups, and adds their lag and number of members.</summary>
internal static class GroupListing
{
    public static async Task<GroupPage> ListAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending, bool? usage)
    {
        var (all, unavailable) = await call.RunAsync(caller => call.Admin.Groups.ListAsync(caller));
        CoordinatedGroup[] groups = Array.FindAll(all, each => !each.IsShare && Paging.Matches(each.Id, search));
        bool withUsage = usage == true || sort is "members" or "lag" or "age";
        Func<CoordinatedGroup, TotalLag?> lagOf = withUsage ? await LagsAsync(call) : _ => null;
        Dictionary<string, int> members = sort == "members" ? await CountMembersAsync(call, groups) : [];
        Page<CoordinatedGroup> page = new Sorting<CoordinatedGroup>(sort, descending)
            .Text("name", each => each.Id).Text("state", each => each.State).Text("type", each => each.Type)
            .Number("coordinator", each => each.Coordinator.Value)
            .Number("members", each => MembersOf(each)).Number("lag", each => lagOf(each)?.Lag)
            .Number("age", each => lagOf(each)?.Status?.AgeMs)
            .PageOf(groups, each => each.Id, after, limit);
        if (withUsage && sort != "members")
            members = await CountMembersAsync(call, page.Items);

        return GroupPage.Of(
            call,
            page.Select(each => GroupSummary.Of(each) with
            {
                Usage = withUsage ? new(MembersOf(each), lagOf(each)?.Lag, lagOf(each)?.Status) : null,
            }),
            unavailable);

        int? MembersOf(CoordinatedGroup group) => members.TryGetValue(group.Id, out int count) ? count : null;
    }

    /// <summary>Describe on the cluster lists all groups, but does not show their details.</summary>
    public static bool CanDescribe(ApiCall call, CoordinatedGroup group) =>
        call.Services.Authorizer.Allows(call.Context, AclOperation.Describe, Resource.Group(group.Id));

    private static Task<Dictionary<string, int>> CountMembersAsync(
        ApiCall call, IEnumerable<CoordinatedGroup> groups) =>
        call.RunAsync(caller => call.Admin.Groups.CountMembersAsync(caller, groups));

    /// <summary>Like a group's description, a lag leaves out the topics that are hidden from the caller.</summary>
    private static async Task<Func<CoordinatedGroup, TotalLag?>> LagsAsync(ApiCall call)
    {
        LagSurvey survey = await call.Resolve<ClusterActivity>().LagsAsync(call.Services, call.Token);
        var lags = survey.ByGroup(topic => call.Services.Authorizer.CanSeeTopic(call.Context, topic));
        return group => CanDescribe(call, group) && !survey.Unavailable.Contains(group.Coordinator)
            ? lags.GetValueOrDefault(group.Id) ?? new(group.Id, 0, LagStatus.None)
            : null;
    }

    /// <summary>For a description, which must not wait for a broker that does not respond.</summary>
    public static async Task<Func<string, LagStatus?>> StatusesAsync(ApiCall call) =>
        await call.Resolve<ClusterActivity>().TryLagsAsync(call.Services, call.Token) is { } survey
        && survey.ByGroup(topic => call.Services.Authorizer.CanSeeTopic(call.Context, topic)) is var lags
            // A broker that has not responded may lead a partition in which records wait.
            ? group => lags.GetValueOrDefault(group)?.Status is var status
                && !(status?.Trend == LagStatus.CaughtUp && survey.Unavailable.Any()) ? status : null
            : _ => null;
}

internal sealed record GroupUsageInfo(
    [property: Description("Null if it is unknown or hidden, as is the lag.")] int? Members, long? Lag,
    LagStatus? LagStatus);
