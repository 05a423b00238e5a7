using System.ComponentModel;
using Broker.HttpApi.Statistics;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Monitoring;

namespace Broker.HttpApi.Endpoints;

/// <summary>Sorts and pages topics, and adds their usage.</summary>
internal static class TopicListing
{
    internal enum Sort
    {
        Name,
        Partitions,
        Bytes,
        RecordsIn,
        BytesIn,
        BytesOut,
        Consumers,
        Replicas,
        Status,
    }

    public static async Task<Page<(TopicImage Topic, TopicUsageInfo? Usage)>> PageAsync(
        ApiCall call, IEnumerable<TopicImage> topics, Sort sort, bool descending, bool withUsage, string? after,
        int? limit)
    {
        if (!withUsage && sort is (Sort.Name or Sort.Partitions or Sort.Replicas or Sort.Status))
            return PageOf(_ => null);

        ClusterActivity activity = call.Resolve<ClusterActivity>();
        Task<LagSurvey> surveying = activity.LagsAsync(call.Services, call.Token);
        UsageSurvey usage = await activity.UsageAsync(call.Services, call.Token);
        LagSurvey lags = await surveying;
        return PageOf(UsageOf) with { Unavailable = ClusterEndpoints.IdsOf(usage.Unavailable.Union(lags.Unavailable)) };

        Page<(TopicImage Topic, TopicUsageInfo? Usage)> PageOf(Func<TopicImage, TopicUsageInfo?> usageOf) =>
            Paging.Of(
                topics.Select(topic => (Topic: topic, Usage: usageOf(topic))),
                each => KeyOf(call, sort, each.Topic, each.Usage), after, limit, descending);

        TopicUsageInfo UsageOf(TopicImage topic)
        {
            TopicUsage? found = usage.Topics.GetValueOrDefault(topic.Id.Value);
            return new(
                found?.Bytes, found?.Rate?.Records, found?.Rate?.BytesIn, found?.Rate?.BytesOut,
                ActivityEndpoints.ConsumersOf(call, lags, topic.Name).Count());
        }
    }

    // An unknown value sorts below 0.
    private static string KeyOf(ApiCall call, Sort sort, TopicImage topic, TopicUsageInfo? usage)
    {
        double? value = sort switch
        {
            Sort.Partitions => topic.Partitions.Count,
            Sort.Replicas => call.Admin.Topics.PartitionsOf(topic).Min(each => each.Replicas.Count),
            Sort.Status => call.Admin.Topics.PartitionsOf(topic)
                .Max(each => each.Leader == BrokerId.None ? 2 : each.InSync.Count < each.Replicas.Count ? 1 : 0),
            Sort.Bytes => usage?.Bytes,
            Sort.RecordsIn => usage?.RecordsInPerSecond,
            Sort.BytesIn => usage?.BytesInPerSecond,
            Sort.BytesOut => usage?.BytesOutPerSecond,
            _ => usage?.Consumers,
        };
        return sort == Sort.Name
            ? topic.Name
            : FormattableString.Invariant($"{(value + 1) ?? 0:0000000000000000000.000},{topic.Name}");
    }
}

internal sealed record TopicUsageInfo(
    [property: Description("The size of all replicas.")] long? Bytes,
    double? RecordsInPerSecond,
    double? BytesInPerSecond,
    double? BytesOutPerSecond,
    [property: Description("Consumer groups with committed offsets, and share groups.")] int Consumers);
