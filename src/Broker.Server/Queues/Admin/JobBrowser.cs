using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Queues.Messaging.Sources;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Shows the unfinished jobs of a share group, or of a queue in either store, without locking them. It reads one
/// partition after another, so that a cursor is a single position. Thread-safe.
/// </summary>
internal sealed class JobBrowser(
    IClusterView cluster, QueueNames names, JobTopics topics, IRouter router, ShareStates states,
    TransientReader transient, QueueUses uses, ShareGroupOptions options, TimeProvider time)
{
    private const int MaxJobs = 1000;
    private const int MaxPageBytes = 1 << 20;

    public async Task<PeekJobsResponse> PeekAsync(CallContext call, PeekJobsRequest request)
    {
        long start = time.GetTimestamp();
        QueueImage queue = await names.FindAsync(call, request.Group);
        if (queue.Kind.IsInMemory)
            return await PeekTransientAsync(call, queue, request);
        string group = queue.Name;
        TopicImage topic = OnlyOf(group, await topics.FindAsync(call, AclOperation.Describe, group, request.Topic));
        int limit = LimitOf(request);
        ReadPosition[] at = [Parse(request.After, topic.Partitions.Count)];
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

    /// <summary>The end of the delay that a record's headers set, in Unix milliseconds.</summary>
    /// <param name="holdsDelays">It is in the queue of a delayed exchange.</param>
    public static long DueOf(IncomingRecord record, bool holdsDelays) =>
        holdsDelays
        && RedriveBatch.HeadersOf(record).Find(each => each.Key == DelayedMessage.DelayHeader).Value is { } delay
        && long.TryParse(delay, CultureInfo.InvariantCulture, out long ms)
            ? record.Timestamp + ms
            : Schedule.Of(record).DeliverAt;

    private static int LimitOf(PeekJobsRequest request) => request.Limit is >= 1 and <= MaxJobs
        ? request.Limit
        : throw new AdminException(ErrorCode.InvalidRequest, $"The limit is {request.Limit}; use 1 to {MaxJobs}.");

    private static TopicImage OnlyOf(string group, TopicImage[] found) => found is [var only]
        ? only
        : throw new AdminException(
            ErrorCode.InvalidRequest,
            found.Length == 0
                ? $"Share group '{group}' has not read any topic yet, so it has no jobs."
                : $"Share group '{group}' reads {found.Length} topics; name one, such as '{found[0].Name}'.");

    private static ReadPosition Parse(string? cursor, int partitions) =>
        string.IsNullOrEmpty(cursor) ? default
        : cursor.Split('-') is [var first, var second]
            && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            && partition < partitions
            ? new(partition, offset)
            : throw new AdminException(
                ErrorCode.InvalidRequest, "The cursor is invalid; use the 'next' of the previous page, unchanged.");

    /// <param name="job">Null if the group has no state in the record's partition.</param>
    private PeekedJob JobOf(IncomingRecord record, JobDetail? job, bool holdsDelays = false)
    {
        long due = Math.Max(DueOf(record, holdsDelays), job?.Delivery == 0 ? new RecordState(job.State).NotBefore : 0);
        return new(
            record.Partition, record.Offset, record.Timestamp, record.Key?.ToArray(), record.Value?.ToArray(),
            RedriveBatch.HeadersOf(record), record.DeliveryCount)
        {
            DelayedUntil = due > time.GetUtcNow().ToUnixTimeMilliseconds() ? due : null,
            IsLocked = job?.Delivery > 0,
        };
    }

    private async Task<PeekJobsResponse> PeekTransientAsync(CallContext call, QueueImage queue, PeekJobsRequest request)
    {
        names.RequireRead(call, queue);
        JobTopics.RequireNone(queue, request.Group, request.Topic);
        TransientRead read = new(queue.Id.Value, Parse(request.After, 1).Offset, LimitOf(request), IsUse: true);
        call = call with { Timeout = call.Timeout / 3 };
        using ICallerSession session = router.Open(call);
        await ByteRates.AwaitAsync(call, session, ClientQuota.ConsumerByteRate, time);
        TransientPage page = await transient.ReadAsync(call, queue.Declaration!, read);

        // The messages before one that is too large are shown, and the next page reports it.
        TransientMessage[] shown = [.. page.Messages.TakeWhile(each => each.Headers is not null)];
        long next = page.Messages.ElementAtOrDefault(shown.Length)?.Offset ?? page.Next;
        if (shown is [] && page.Messages is not [])
        {
            throw new AdminException(
                ErrorCode.InvalidRecord,
                $"Offset {next} exceeds the {TransientReader.MaxMessageBytes} bytes that a peek shows of a transient "
                + "queue; use a consumer.");
        }

        IncomingRecord[] records = Array.ConvertAll(shown, each => each.ToRecord());
        session.Charge(ClientQuota.ConsumerByteRate, records.Sum(each => each.Size));
        return new(
            request.Group, [.. records.Zip(shown, (record, message) => JobOf(record, message.Job))],
            next < page.End ? FormattableString.Invariant($"0-{next}") : null);
    }

    private async Task<PeekedJob[]> DescribeAsync(
        CallContext call, string group, TopicImage topic, List<IncomingRecord> records)
    {
        var parts = records.GroupBy(each => new PartitionId(topic.Id, each.Partition), each => each.Offset).ToArray();
        ShareStateResult[] results = await states.RunAsync(
            call, group, [.. parts.Select(part => (part.Key, new StateOperation.DescribeJobs([.. part])))]);
        var found = new JobDetail?[records.Count];
        for (int i = 0, first = 0; i < parts.Length; first += parts[i++].Count())
        {
            AdminException.ThrowIfFailed($"{topic.Name}-{parts[i].Key.Index}", results[i].Error);
            results[i].Details?.CopyTo(found, first);
        }

        bool holdsDelays = cluster.Image.FindQueue(topic)?.Kind.RoutesWhenDue == true;
        return [.. records.Zip(found, (record, job) => JobOf(record, job, holdsDelays))];
    }
}
