using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Queues.Messaging.Sources;
using Broker.Server.Queues.Services;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Shows a share group's unfinished jobs without locking them. It reads one partition after another, so that a cursor
/// is a single position. Thread-safe.
/// </summary>
internal sealed class JobBrowser(
    IClusterView cluster, JobTopics topics, IRouter router, ShareStates states, QueueUses uses,
    ShareGroupOptions options, TimeProvider time)
{
    private const int MaxJobs = 1000;
    private const int MaxPageBytes = 1 << 20;

    public async Task<PeekJobsResponse> PeekAsync(CallContext call, PeekJobsRequest request)
    {
        long start = time.GetTimestamp();
        (string group, int limit) = (request.Group, request.Limit);
        TopicImage topic = OnlyOf(group, await topics.FindAsync(call, AclOperation.Describe, group, request.Topic));
        if (limit is < 1 or > MaxJobs)
            throw new AdminException(ErrorCode.InvalidRequest, $"The limit is {limit}; use 1 to {MaxJobs}.");
        ReadPosition[] at = [Parse(request.After, topic)];
        uses.Touch(group);

        // Each wait below has a third of the time, so that a slow page still reaches the caller.
        call = call with { IsAuthorized = true, Timeout = call.Timeout / 3 };
        using ICallerSession session = router.Open(call);
        await ByteRates.AwaitAsync(call, session, ClientQuota.ConsumerByteRate, time);
        Destination destination = QueueContents.DestinationOf(topic);
        bool readsCommitted = options.For(group, cluster.Image).ReadCommitted;
        List<IncomingRecord> records = [];
        long bytes = 0;
        do
        {
            FetchOptions page = new(limit - records.Count, TimeSpan.Zero)
            {
                MaxBytes = (int)(MaxPageBytes - bytes),
                ReadCommitted = readsCommitted,
            };
            FetchResult result = await session.BrowseAsync(destination, group, at, page);
            if (result.Error is not null && records.Count > 0)
                break;
            records.AddRange(QueueContents.RecordsOf(result));
            bytes += result.Records.Sum(each => each.Size);
            if (result.IsCaughtUp)
                at[0] = new(at[0].Partition + 1, 0);
        }
        while (HasMore() && records.Count < limit && bytes < MaxPageBytes && time.GetElapsedTime(start) < call.Timeout);

        session.Charge(ClientQuota.ConsumerByteRate, bytes);
        string? next = HasMore() ? FormattableString.Invariant($"{at[0].Partition}-{at[0].Offset}") : null;
        return new(topic.Name, await DescribeAsync(call, group, topic, records), next);

        bool HasMore() => at[0].Partition < topic.Partitions.Count;
    }

    private static TopicImage OnlyOf(string group, TopicImage[] found) => found is [var only]
        ? only
        : throw new AdminException(
            ErrorCode.InvalidRequest,
            found.Length == 0
                ? $"Share group '{group}' has not read any topic yet, so it has no jobs."
                : $"Share group '{group}' reads {found.Length} topics; name one, such as '{found[0].Name}'.");

    private static ReadPosition Parse(string? cursor, TopicImage topic) =>
        string.IsNullOrEmpty(cursor) ? default
        : cursor.Split('-') is [var first, var second]
            && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            && partition < topic.Partitions.Count
            ? new(partition, offset)
            : throw new AdminException(
                ErrorCode.InvalidRequest, "The cursor is invalid; use the 'next' of the previous page, unchanged.");

    /// <param name="state">-1 for a locked job, and otherwise the end of its backoff.</param>
    private static PeekedJob JobOf(IncomingRecord record, long state, long now)
    {
        long due = Math.Max(Schedule.Of(record).DeliverAt, state);
        return new(
            record.Partition, record.Offset, record.Timestamp, record.Key?.ToArray(), record.Value?.ToArray(),
            RedriveBatch.HeadersOf(record), record.DeliveryCount)
        {
            DelayedUntil = due > now ? due : null,
            IsLocked = state < 0,
        };
    }

    private async Task<PeekedJob[]> DescribeAsync(
        CallContext call, string group, TopicImage topic, List<IncomingRecord> records)
    {
        long[] found = new long[records.Count];
        if (records.Count > 0 && cluster.Image.Level >= FeatureLevel.QueuePolicies)
        {
            (PartitionId Partition, long[] Offsets)[] parts =
            [
                .. from record in records
                   group record.Offset by record.Partition into part
                   select (new PartitionId(topic.Id, part.Key), part.ToArray()),
            ];
            ShareStateResult[] results = await states.DescribeJobsAsync(group, parts, call.Timeout, call.Cancellation);
            for (int i = 0, first = 0; i < parts.Length; first += parts[i++].Offsets.Length)
            {
                AdminException.ThrowIfFailed($"{topic.Name}-{parts[i].Partition.Index}", results[i].Error);
                results[i].Jobs?.CopyTo(found, first);
            }
        }

        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return [.. records.Zip(found, (record, state) => JobOf(record, state, now))];
    }
}
