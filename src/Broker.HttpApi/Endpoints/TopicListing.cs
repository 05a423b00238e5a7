using System.ComponentModel;
using Broker.HttpApi.Statistics;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Lag;

namespace Broker.HttpApi.Endpoints;

/// <summary>Sorts and pages topics, and adds their usage.</summary>
internal static class TopicListing
{
    public static async Task<Page<(TopicImage Topic, TopicUsageInfo? Usage)>> PageAsync(
        ApiCall call, IEnumerable<TopicImage> topics, string? sort, bool? descending, bool withUsage, string? after,
        int? limit)
    {
        if (!withUsage && sort is not ("bytes" or "records_in" or "bytes_in" or "bytes_out" or "consumers"))
            return PageOf(_ => null);

        ClusterActivity activity = call.Resolve<ClusterActivity>();
        Task<LagSurvey> surveying = activity.LagsAsync(call.Services, call.Token);
        UsageSurvey usage = await activity.UsageAsync(call.Services, call.Token);
        LagSurvey lags = await surveying;
        return PageOf(UsageOf) with { Unavailable = ClusterEndpoints.IdsOf(usage.Unavailable.Union(lags.Unavailable)) };

        Page<(TopicImage Topic, TopicUsageInfo? Usage)> PageOf(Func<TopicImage, TopicUsageInfo?> usageOf) =>
            new Sorting<(TopicImage Topic, TopicUsageInfo? Usage)>(sort, descending)
                .Text("name", each => each.Topic.Name).Number("partitions", each => each.Topic.Partitions.Count)
                .Number("bytes", each => each.Usage?.Bytes).Number("records_in", each => each.Usage?.RecordsInPerSecond)
                .Number("bytes_in", each => each.Usage?.BytesInPerSecond)
                .Number("bytes_out", each => each.Usage?.BytesOutPerSecond)
                .Number("consumers", each => each.Usage?.Consumers)
                .Number("replicas", each => call.Admin.Topics.PartitionsOf(each.Topic).Min(one => one.Replicas.Count))
                .Number("status", each => call.Admin.Topics.PartitionsOf(each.Topic)
                    .Max(one => one.Leader == BrokerId.None ? 2 : one.InSync.Count < one.Replicas.Count ? 1 : 0))
                .PageOf(topics.Select(topic => (topic, usageOf(topic))), each => each.Topic.Name, after, limit);

        TopicUsageInfo UsageOf(TopicImage topic)
        {
            TopicUsage? found = usage.Topics.GetValueOrDefault(topic.Id.Value);
            return new(
                found?.Bytes, found?.Rate?.Records, found?.Rate?.BytesIn, found?.Rate?.BytesOut,
                ActivityEndpoints.ConsumersOf(call, lags, topic.Name).Count());
        }
    }
}

internal sealed record TopicUsageInfo(
    [property: Description("The size of all replicas.")] long? Bytes,
    double? RecordsInPerSecond,
    double? BytesInPerSecond,
    double? BytesOutPerSecond,
    [property: Description("Consumer groups with committed offsets or members, and share groups.")] int Consumers);
