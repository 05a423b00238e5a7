using System.ComponentModel;
using System.Globalization;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Statistics;

/// <summary>Lag and rate history, the consumers of a topic, and client connections.</summary>
internal static class ActivityEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/groups/{group}/history", (ApiCall call, string group) => History(call, group, isShare: false))
            .WithTags("Groups").WithName("getLagHistory").WithSummary("Get the lag over the last hour");
        api.MapGet("/queues/{group}/history", (ApiCall call, string group) => History(call, group, isShare: true))
            .WithTags("Queues").WithName("getBacklogHistory")
            .WithSummary("Get the backlog and the rates over the last hour");
        api.MapGet("/topics/{topic}/consumers", ListConsumersAsync)
            .WithTags("Topics").WithName("listConsumers").WithSummary("List the groups that read a topic");
        api.MapGet("/brokers/{id}/connections", ListConnectionsAsync)
            .WithTags("Cluster").WithName("listConnections").WithSummary("List a broker's Kafka connections");
    }

    /// <summary>The groups that the caller may describe.</summary>
    public static IEnumerable<GroupLag> ConsumersOf(ApiCall call, LagSurvey lags, string topic) =>
        lags.ByTopic[topic].Where(
            each => call.Services.Authorizer.Allows(call.Context, AclOperation.Describe, Resource.Group(each.Group)));

    internal static async Task<Page<ConsumerInfo>> ListConsumersAsync(
        ApiCall call, string topic, string? search, string? after, int? limit, string? sort, bool? descending)
    {
        await call.RequireTopicAsync(topic, AclOperation.Describe);
        LagSurvey lags = await call.Resolve<ClusterActivity>().LagsAsync(call.Services, call.Token);
        IEnumerable<ConsumerInfo> groups = ConsumersOf(call, lags, topic)
            .Where(each => Paging.Matches(each.Group, search))
            .Select(each => new ConsumerInfo(each.Group, each.IsShare, each.Lag));
        Page<ConsumerInfo> page = new Sorting<ConsumerInfo>(sort, descending)
            .Text("name", each => each.Group).Number("is_share", each => each.IsShare ? 1 : 0)
            .Number("lag", each => each.Lag)
            .PageOf(groups, each => each.Group, after, limit);
        return page with { Unavailable = ClusterEndpoints.IdsOf(lags.Unavailable) };
    }

    internal static async Task<Page<ConnectionSummary>> ListConnectionsAsync(
        ApiCall call, int id, string? search, long? after, int? limit)
    {
        call.RequireCluster(AclOperation.Describe);
        BrokerId broker = ClusterEndpoints.RequireBroker(call, id);
        ConnectionQuery query = new(search ?? "", after ?? 0, Paging.SizeOf(limit));
        ConnectionReport report = await call.Services.Activity.ConnectionsAsync(broker, query, call.Token)
            ?? throw KafkaErrors.Of(
                ErrorCode.BrokerNotAvailable, $"Broker {id} is unreachable.");
        string? next = report.HasMore ? report.Connections[^1].Id.ToString(CultureInfo.InvariantCulture) : null;
        return new(report.Connections, report.Total, next);
    }

    private static LagHistoryInfo History(ApiCall call, string group, bool isShare)
    {
        call.Require(AclOperation.Describe, Resource.Group(group));
        LagSampler sampler = call.Resolve<LagSampler>();
        LagPoint[] points = sampler.History.Read(group, isShare, IsVisible);
        RatePoint[]? rates = isShare
            ? sampler.Rates.Read(group, points.FirstOrDefault()?.Time ?? long.MaxValue, IsVisible)
            : null;
        return new(call.Services.Time.GetUtcNow().ToUnixTimeMilliseconds(), LagSampler.IntervalMs, points, rates);

        bool IsVisible(string topic) => call.Services.Authorizer.CanSeeTopic(call.Context, topic);
    }
}

internal sealed record ConsumerInfo(string Group, bool IsShare, long? Lag);

internal sealed record LagHistoryInfo(
    [property: Description("The current time on the clock of the points.")] long Time,
    int IntervalMs,
    IReadOnlyList<LagPoint> Points,
    [property: Description("Only for a queue.")] IReadOnlyList<RatePoint>? Rates);
