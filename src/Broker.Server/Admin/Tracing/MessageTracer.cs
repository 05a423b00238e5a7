using Broker.Metadata;
using Broker.Metadata.Exchanges;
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
/// Scans the logs and transient queues for a message, one bounded step at a time. It reads one partition after another,
/// so that a cursor is a single position, and any broker can continue. Thread-safe.
/// </summary>
internal sealed class MessageTracer(
    IClusterView cluster, IRouter router, QueueNames names, TransientReader transient, RecordFates fates,
    Authorizer authorizer, TimeProvider time)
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
        TraceSource[] sources = await SelectAsync(call, request.Topics);

        // A step waits for the quota, for one partition's range, for a read, and for the states of the matches.
        CallContext reader = call with { IsAuthorized = true, Timeout = call.Timeout / 6 };
        using ICallerSession session = router.Open(reader);
        await ByteRates.AwaitAsync(reader, session, ClientQuota.ConsumerByteRate, time);
        TraceStep step = new(cluster, session, request, filter, time);
        int index = sources.Count(source => string.CompareOrdinal(source.Key, at.Topic) < 0);
        for (; index < sources.Length; index++)
        {
            TraceSource source = sources[index];
            for (at = at.In(source); at.Partition < source.Partitions && !step.IsOver;)
            {
                at = await (source.Transient is { } queue
                    ? step.AdvanceAsync(source, at, read => transient.ReadAsync(reader, queue, read))
                    : step.AdvanceAsync(source.Topic!, at, call.Cancellation));
            }

            if (at.Partition < source.Partitions)
                break;
        }

        bool isDone = index == sources.Length;
        call = call with { Timeout = reader.Timeout };
        Task<TracedRecord[]> stored = fates.DescribeAsync(call, step.Matches.FindAll(each => each.Job is null));
        List<TracedRecord> others = await DescribeAsync(call, step.Matches.FindAll(each => each.Job is not null));
        return new(
            [.. await stored, .. others], step.Gaps, step.Records, step.Bytes,
            sources.Take(index).Sum(source => source.Partitions) + (isDone ? 0 : at.Partition),
            sources.Sum(source => source.Partitions), isDone ? null : $"{at}")
        {
            Unsearched = step.Unsearched,
        };
    }

    private async Task<List<TracedRecord>> DescribeAsync(CallContext call, List<FoundRecord> transients)
    {
        List<TracedRecord> records = [];
        long start = time.GetTimestamp();
        foreach (IGrouping<QueueDeclaration, FoundRecord> ofQueue in transients.GroupBy(each => each.Source.Transient!))
        {
            QueueImage queue = cluster.Image.QueueOf(ofQueue.Key);
            string id = time.GetElapsedTime(start) < call.Timeout ? await names.IdOfAsync(call, queue) : queue.ExactId;
            records.AddRange(ofQueue.Select(each => each.Record with
            {
                Topic = id,
                Queue = ofQueue.Key.Name,
                VirtualHost = ofQueue.Key.VirtualHost,
                IsTransient = true,
                Groups = [fates.FateOf(id, each.Job!, each.DeliverAt)],
                HasAllGroups = true,
            }));
        }

        return records;
    }

    private async Task<TraceSource[]> SelectAsync(CallContext call, IReadOnlyList<string>? wanted)
    {
        List<TraceSource> sources = [];
        foreach (string? name in wanted?.Distinct() ?? [])
            sources.Add(await RequireAsync(call, name ?? ""));
        if (sources.Count == 0)
        {
            sources.AddRange(cluster.Image.Topics.Values.Where(topic => !InternalTopics.IsInternal(topic.Name)
                && authorizer.Allows(call, AclOperation.Read, Resource.Topic(topic.Name))).Select(TraceSource.Of));
            sources.AddRange(names.Transients(call).Where(queue => names.MayRead(call, queue)).Select(TraceSource.Of));
        }

        return [.. sources.DistinctBy(source => source.Id).OrderBy(source => source.Key, StringComparer.Ordinal)];
    }

    private async Task<TraceSource> RequireAsync(CallContext call, string name)
    {
        QueueImage found = await names.ResolveAsync(call, new(name, MayBeTopic: true));
        if (found.Kind.IsInMemory)
        {
            names.RequireRead(call, found);
            return TraceSource.Of(found);
        }

        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Topic(found.Name)));
        return TraceSource.Of(cluster.Image.FindTopic(found.Name) ?? throw new AdminException(
            ErrorCode.UnknownTopicOrPartition,
            $"Topic or queue {AuditLog.Quote(name)} does not exist. Give its virtual host, or search all topics."));
    }
}
