using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Reads pages of records from a cursor.</summary>
internal sealed class TopicReader(
    ApiCall call, string topic, ReadCursor cursor, RecordFormatter formatter, ReadIsolation isolation)
{
    /// <summary>After each such wait, the cursor is extended by the partitions that were added.</summary>
    private static readonly TimeSpan MaxPoll = TimeSpan.FromSeconds(5);

    /// <summary>The only partitions to read, each with the offset that counts as its end. Null for no limit.</summary>
    public Dictionary<int, long>? Ends { get; init; }

    public void BeginWait() => call.BeginWait(cursor.Partitions.Count());

    public async Task<RecordPage> ReadAsync(int limit, TimeSpan wait)
    {
        long start = Stopwatch.GetTimestamp();
        if (wait > TimeSpan.Zero)
            BeginWait();
        while (true)
        {
            TimeSpan left = wait - Stopwatch.GetElapsedTime(start);
            TimeSpan step = TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, MaxPoll.Ticks));
            FetchResult result = wait > TimeSpan.Zero
                ? await new LongPoll(call, topic).RunAsync(stop => PollAsync(limit, step, stop))
                : await PollAsync(limit, step, call.Token);
            if (left > MaxPoll && result is { Records: [], Error: null or { Code: ErrorCode.LeaderNotAvailable } })
                continue;

            call.Accept(result);
            IReadOnlyList<IncomingRecord> records = Ends is null
                ? result.Records
                : [.. result.Records.Where(record => IsBeforeEnd(record.Partition, record.Offset))];
            bool isCaughtUp = result.IsCaughtUp || !cursor.Partitions.Any(index => IsBeforeEnd(index, cursor[index]));
            return new RecordPage(await formatter.FormatAsync(records), cursor.Encode(), isCaughtUp, result.Unavailable)
            {
                Skipped = cursor.SkippedPartitions.ToArray() is [_, ..] skipped ? skipped : null,
                Earlier = cursor.Earlier,
            };
        }
    }

    private bool IsBeforeEnd(int partition, long offset) => Ends is null || offset < Ends.GetValueOrDefault(partition);

    private async Task<FetchResult> PollAsync(int limit, TimeSpan wait, CancellationToken stop)
    {
        call.Token.ThrowIfCancellationRequested();
        if (!call.Node.IsReady)
            throw ApiPipeline.NotReady();
        Destination found = await call.ResolveAsync(topic, AclOperation.Read);
        if (found.Id != cursor.Topic)
        {
            throw new ProblemException(
                409, ErrorText.NameOf(ErrorCode.InconsistentTopicId),
                $"The cursor belongs to another topic, or '{topic}' was deleted and created again.",
                "Start again without the cursor.");
        }

        cursor.Extend(found.Partitions);
        ReadPosition[] positions =
        [
            .. cursor.Partitions.Where(index => IsBeforeEnd(index, cursor[index]))
                .Select(index => new ReadPosition(index, cursor[index])),
        ];
        if (positions is [])
            return new([]) { IsCaughtUp = true };
        var options = new FetchOptions(limit, wait)
        {
            ReadCommitted = isolation == ReadIsolation.ReadCommitted,
            Memory = call.Limits.Memory,
        };
        FetchResult result = await call.MeterAsync(() => call.Session.ReadAsync(found, positions, options, stop));
        foreach ((int partition, long offset) in positions)
            cursor[partition] = offset;
        if (result.Records is [.., var last])
            cursor.ContinueAfter(last.Partition);
        return result;
    }
}

/// <param name="CaughtUp">Whether the cursor is at the end of every partition.</param>
/// <param name="Unavailable">Partitions without a reachable leader. The cursor keeps their positions.</param>
internal sealed record RecordPage(
    IReadOnlyList<RecordInfo> Records, string Cursor, bool CaughtUp, IReadOnlyList<int> Unavailable)
{
    [Description("With skipUnavailable: the partitions that this cursor leaves out.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<int>? Skipped { get; init; }

    [Description("With from=-N: its start in each partition that has earlier records. Pass them as before.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RecordPosition>? Earlier { get; init; }
}
