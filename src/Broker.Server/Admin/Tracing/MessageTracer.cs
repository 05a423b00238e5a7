using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;
using Broker.Server.Controller;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Tracing;

/// <summary>
/// Scans the logs for a message, one bounded step at a time. It reads one partition after another, so that a cursor is
/// a single position, and any broker can continue. Thread-safe.
/// </summary>
internal sealed class MessageTracer(
    IClusterView cluster, IRouter router, RecordFates fates, Authorizer authorizer, TimeProvider time)
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);

    public async Task<TracePage> TraceAsync(CallContext call, TraceRequest request)
    {
        TraceFilter filter = new(request.Value, request.Field);
        if (request.From < 0 || request.To < request.From)
            throw new AdminException(ErrorCode.InvalidRequest, "'from' must be 0 or more, and not after 'to'.");
        TraceCursor at = TraceCursor.Parse(request.Cursor);
        if (request.Cursor is null)
            await cluster.BarrierAsync(CatchUpTimeout, call.Cancellation);
        TopicImage[] topics = Select(call, request.Topics);

        // A step waits for the quota, for one partition's range, for a read, and for the states of the matches.
        CallContext reader = call with { IsAuthorized = true, Timeout = call.Timeout / 6 };
        using ICallerSession session = router.Open(reader);
        await ByteRates.AwaitAsync(reader, session, ClientQuota.ConsumerByteRate, time);
        TraceStep step = new(cluster, session, request, filter, time);
        int index = topics.Count(topic => string.CompareOrdinal(topic.Name, at.Topic) < 0);
        for (; index < topics.Length; index++)
        {
            at = at.In(topics[index]);
            while (at.Partition < topics[index].Partitions.Count && !step.IsOver)
                at = await step.AdvanceAsync(topics[index], at, call.Cancellation);
            if (at.Partition < topics[index].Partitions.Count)
                break;
        }

        bool isDone = index == topics.Length;
        return new(
            await fates.DescribeAsync(call with { Timeout = reader.Timeout }, step.Matches), step.Gaps, step.Records,
            step.Bytes, topics.Take(index).Sum(topic => topic.Partitions.Count) + (isDone ? 0 : at.Partition),
            topics.Sum(topic => topic.Partitions.Count), isDone ? null : $"{at}");
    }

    private TopicImage[] Select(CallContext call, IReadOnlyList<string>? names)
    {
        ClusterImage image = cluster.Image;
        IEnumerable<TopicImage> topics = names is null or []
            ? image.Topics.Values.Where(topic => !InternalTopics.IsInternal(topic.Name)
                && authorizer.Allows(call, AclOperation.Read, Resource.Topic(topic.Name)))
            : names.Distinct().Select(Require);
        return [.. topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)];

        TopicImage Require(string? name)
        {
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Topic(name ?? "")));
            return image.FindTopic(name ?? "") ?? throw new AdminException(
                ErrorCode.UnknownTopicOrPartition,
                $"Topic {AuditLog.Quote(name ?? "")} does not exist. Name a queue by its topic, or search all topics.");
        }
    }
}
