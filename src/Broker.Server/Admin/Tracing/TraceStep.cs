using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;
using Broker.Server.Controller;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing;
using Broker.Server.Services;

namespace Broker.Server.Admin.Tracing;

/// <summary>Reads the sources for one page of a trace, and collects its matches and gaps. Not thread-safe.</summary>
internal sealed class TraceStep(
    IClusterView cluster, ICallerSession session, TraceRequest request, TraceFilter filter, TimeProvider time)
{
    private const int MaxMatches = 100;
    private const int MaxGaps = 200;
    private const int MaxBytes = 32 << 20;
    private const int ReadRecords = 5000;

    private static readonly TimeSpan MaxTime = TimeSpan.FromSeconds(1);

    private readonly long _start = time.GetTimestamp();
    private bool _isThrottled;

    public List<FoundRecord> Matches { get; } = [];

    public List<TraceGap> Gaps { get; } = [];

    /// <summary>At most one for each topic and cause.</summary>
    public List<TraceGap> Unsearched { get; } = [];

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    public bool IsOver => _isThrottled || IsFull || Gaps.Count + Unsearched.Count >= MaxGaps || Bytes >= MaxBytes
        || time.GetElapsedTime(_start) >= MaxTime;

    private bool IsFull => Matches.Count >= MaxMatches;

    /// <summary>Finds a partition's range, or reads once. Returns the next position.</summary>
    public async Task<TraceCursor> AdvanceAsync(TopicImage topic, TraceCursor at, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        try
        {
            // Waiting for each such partition in turn would take very long.
            if (!topic.Partitions[at.Partition].Replicas.Any(each => each == cluster.Self || cluster.IsAlive(each)))
                throw new AdminException(ErrorCode.LeaderNotAvailable, "None of its brokers is running.");
            TraceCursor next = at.Offset < 0 ? await FindRangeAsync(topic, at) : await ReadAsync(topic, at);
            if (next.Offset < next.End)
                return next;
        }
        catch (AdminException failure)
        {
            string range = at.Offset < 0 ? "No record" : $"No record from offset {at.Offset} on";
            string cause = failure.Code == ErrorCode.InvalidRecord ? "unreadable" : "unavailable";
            AddGap(at, cause, $"{failure.Message} {range} was searched; search again.");
        }

        return at.NextPartition();
    }

    /// <summary>Reads a transient queue once. Returns the next position.</summary>
    public async Task<TraceCursor> AdvanceAsync(
        TraceSource source, TraceCursor at, Func<TransientRead, Task<TransientPage>> read)
    {
        QueueDeclaration queue = source.Transient!;
        TraceCursor named = at with { Topic = queue.Topic };
        try
        {
            if (queue.Owner != cluster.Self && !cluster.IsAlive(queue.Owner))
                throw new AdminException(ErrorCode.BrokerNotAvailable, $"The broker of transient {queue} is down.");
            TransientPage page = await read(new(queue.Id.Value, Math.Max(0, at.Offset), ReadRecords, IsUse: false));
            at = at with { Offset = page.Next, End = at.End < 0 ? page.End : at.End };
            Charge(page.Messages.Sum(each => each.ToRecord().Size));
            foreach (TransientMessage message in page.Messages.TakeWhile(each => each.Offset < at.End))
            {
                Records++;
                IncomingRecord record = message.ToRecord();
                if (record.Timestamp < request.From || record.Timestamp > request.To)
                    continue;
                if (message.Headers is null)
                    AddGap(named, "unreadable", $"Offset {record.Offset} of transient {queue} is too large.");
                else if (IsMatch(named, record, holdsDelays: false))
                    Matches.Add(FoundRecord.Of(source, record, isDelayed: false) with { Job = message.Job });
                if (IsFull)
                    return at with { Offset = record.Offset + 1 };
            }

            if (at.Offset < at.End)
                return at;
        }
        catch (AdminException failure)
        {
            // A queue that has ended has no messages.
            if (failure.Code != ErrorCode.UnknownTopicOrPartition)
                AddGap(named, "unavailable", $"{failure.Message} Search again.");
        }

        return at.NextPartition();
    }

    private void AddUnsearched(TraceCursor at, string cause, string detail)
    {
        if (!Unsearched.Exists(each => each.Topic == at.Topic && each.Cause == cause))
            Unsearched.Add(new(at.Topic, at.Partition, cause, detail));
    }

    private void Charge(long bytes)
    {
        Bytes += bytes;
        _isThrottled = session.Charge(ClientQuota.ConsumerByteRate, bytes) > TimeSpan.Zero;
    }

    /// <summary>Notes a record that does not match, but might if it could be searched completely.</summary>
    private bool IsMatch(TraceCursor at, IncomingRecord record, bool holdsDelays)
    {
        if (filter.Matches(record) || (holdsDelays && filter.Matches(FoundRecord.HeadersOfDelayed(record))))
            return true;
        if (filter.HasEncodedField(record))
            AddUnsearched(at, "encoded", "Keys or bodies have a schema, and were compared only by their strings.");
        if (TraceFilter.IsOmitted(record))
            AddUnsearched(at, "omitted", "Dead letters lack their original content, which could not be copied.");
        return false;
    }

    private void AddGap(TraceCursor at, string cause, string detail) =>
        Gaps.Add(new(at.Topic, at.Partition, cause, detail));

    private async Task<long> FindAsync(TopicImage topic, TraceCursor at, long timestamp, bool readCommitted = true) =>
        (await session.FindOffsetsAsync(QueueContents.DestinationOf(topic), timestamp, readCommitted, at.Partition))
        .OrThrow()[0].Offset;

    private async Task<TraceCursor> FindRangeAsync(TopicImage topic, TraceCursor at)
    {
        // In this order, so that only an open transaction can make the second offset the lower one.
        long written = await FindAsync(topic, at, ReadPosition.Latest, readCommitted: false);
        long end = written == 0 ? 0 : await FindAsync(topic, at, ReadPosition.Latest);
        if (end < written)
            AddGap(at, "in-transaction", $"The records from offset {end} on wait for a transaction; search again.");
        if (end == 0)
            return at with { Offset = 0, End = 0 };

        // An older record proves that nothing in the range has been deleted, and so does a range in the future.
        long first = await FindAsync(topic, at, request.From) is >= 0 and long found ? found : end;
        bool isPast = request.From <= time.GetUtcNow().ToUnixTimeMilliseconds();
        if (isPast && await FindAsync(topic, at, ReadPosition.Earliest) is > 0 and long start && first <= start)
            AddGap(at, "deleted", $"The records before offset {start} are deleted.");
        return at with { Offset = first, End = end };
    }

    private async Task<TraceCursor> ReadAsync(TopicImage topic, TraceCursor at)
    {
        ReadPosition[] next = [new(at.Partition, at.Offset)];
        int count = (int)Math.Clamp(at.End - at.Offset, 1, ReadRecords);
        FetchOptions limits = new(count, TimeSpan.Zero) { AllowsLargeRecords = true };
        FetchResult page = await session.ReadAsync(QueueContents.DestinationOf(topic), next, limits, default);
        if (page.Error is { Code: ErrorCode.OffsetOutOfRange })
        {
            long start = await FindAsync(topic, at, ReadPosition.Earliest);
            AddGap(at, "deleted", $"The records from offset {at.Offset} on were deleted during the search.");
            return at with { Offset = start > at.Offset ? start : at.End };
        }

        IReadOnlyList<IncomingRecord> records = QueueContents.RecordsOf(page);
        Charge(records.Sum(each => each.Size));
        bool holdsDelays = cluster.Image.FindQueue(topic) is { Kind.RoutesWhenDue: true };
        foreach (IncomingRecord record in records.TakeWhile(each => each.Offset < at.End))
        {
            Records++;
            if (record.Timestamp > request.To)
                continue;
            if (record.Large is not null)
                AddGap(at, "unreadable", $"Offset {record.Offset} needs a broker with a larger heap.");
            else if (IsMatch(at, record, holdsDelays))
                Matches.Add(FoundRecord.Of(TraceSource.Of(topic), record, holdsDelays));
            if (IsFull)
                return at with { Offset = record.Offset + 1 };
        }

        // Timestamps need not rise, so one record after the range does not end it, but a whole read of them does.
        if (page.IsCaughtUp || (records.Count > 1 && records.All(each => each.Timestamp > request.To)))
            return at with { Offset = at.End };
        return next[0].Offset > at.Offset
            ? at with { Offset = next[0].Offset }
            : throw new AdminException(ErrorCode.LeaderNotAvailable, "Its leader returned no records.");
    }
}
