using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// Copies the partitions that one broker of the source leads. It fetches the next batches while the target appends the
/// last ones, so it holds two responses at most.
/// </summary>
/// <param name="source">Only for lanes, because a fetch delays the other requests of its connection.</param>
internal sealed class CopyLane(CopyRun run, BrokerClient source, BrokerDescription broker, CancellationToken token)
{
    private const int MaxWaitMs = 250;
    private const int AppendTimeoutMs = 20_000;

    /// <summary>The target reports a copy as stalled if it gets no request for much longer.</summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(30);

    private IEnumerable<CopyCursor> Cursors =>
        run.Partitions.Select(each => each.Cursor).OfType<CopyCursor>().Where(each => each.Source.Leader == broker);

    /// <summary>Returns once the broker leads nothing that is being copied.</summary>
    public async Task RunAsync()
    {
        Task appending = Task.CompletedTask;
        try
        {
            while (Cursors.OrderBy(each => each.ServedAt).ToArray() is [_, ..] cursors)
            {
                List<Append> appends = [];
                await TryAsync(cursors, async () => appends = await FetchAsync(cursors));
                await run.Throttle.WaitAsync(appends.Sum(each => (long)each.Records.Length), token);
                await appending;
                appending = Task.WhenAll(
                    from append in appends
                    where append.Cursor.IsCurrent
                    group append by append.Cursor.Target.Leader into led
                    select TryAsync(led.Select(each => each.Cursor), () => AppendAsync(led.Key, [.. led])));
            }
        }
        finally
        {
            await appending;
        }
    }

    private static async Task TryAsync(IEnumerable<CopyCursor> cursors, Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception e) when (CopyObstacle.Of(e) is { } obstacle)
        {
            foreach (CopyCursor cursor in cursors)
                cursor.Fail(obstacle);
        }
    }

    private async Task<List<Append>> FetchAsync(CopyCursor[] cursors)
    {
        int maxBytes = run.FetchBytes;
        FetchRequest request = Route.NewFetch(maxBytes, MaxWaitMs);
        foreach (CopyCursor cursor in cursors)
            cursor.Source.AddTo(request, cursor.FetchOffset, maxBytes);
        FetchResponse response = await source.SendToBrokerAsync(broker, request, token);
        if (response.ErrorCode != ErrorCode.None)
            throw new RequestException(response.ErrorCode, "cannot read the source");

        // From version 13, a response has only the ids of its topics.
        var found = (
            from topic in response.Responses
            from data in topic.Partitions
            select (Key: (topic.TopicId.IsEmpty ? topic.Topic : "", topic.TopicId, data.PartitionIndex), data))
            .ToDictionary(each => each.Key, each => each.data);
        List<Append> appends = [];
        foreach (CopyCursor cursor in cursors)
        {
            (string name, int index) = cursor.Source.Partition;
            if ((found.GetValueOrDefault(("", cursor.Source.Topic, index))
                ?? found.GetValueOrDefault((name, TopicId.Empty, index))) is { } data)
            {
                await TryAsync([cursor], () => AddAsync(cursor, data, appends));
            }
        }

        return appends;
    }

    private async Task AddAsync(CopyCursor cursor, FetchResponse.PartitionData data, List<Append> appends)
    {
        if (data.ErrorCode != ErrorCode.None)
            throw new RequestException(data.ErrorCode, "cannot read the source");
        cursor.Partition.Observe(data.LastStableOffset, data.HighWatermark);
        SourceBatches batches = SourceBatches.Of(data, cursor.End, cursor.FetchOffset, cursor.Source.Gaps);
        if (batches.IsTrimmed || (cursor.End == 0 && batches.End > 0 && cursor.LogStart > cursor.Partition.FirstStart))
            run.SkipDeleted(cursor);
        if (batches.HasGap)
            await cursor.Partition.Topic.PassGapAsync();

        // A log start beyond the copy is left to the next fetch, which fails and leads to a new check.
        long start = Math.Max(cursor.LogStart, Math.Min(data.LogStartOffset, batches.End));
        bool isDue = start > cursor.LogStart || cursor.SentAt == 0
            || run.Clock.GetElapsedTime(cursor.SentAt) >= HeartbeatInterval;
        if (batches.Batches is [] && (!isDue || cursor.End < cursor.LogStart))
            return;

        (cursor.End, cursor.LogStart, cursor.SentAt) = (batches.End, start, run.Clock.GetTimestamp());
        cursor.ServedAt = batches.Batches is [] ? cursor.ServedAt : cursor.SentAt;
        appends.Add(new(cursor, new(batches.Batches), start, batches.End));
    }

    private async Task AppendAsync(BrokerDescription leader, Append[] appends)
    {
        CopyRecordsRequest request = new() { Owner = run.Owner, TimeoutMs = AppendTimeoutMs };
        foreach (Append append in appends)
            append.Cursor.Target.AddTo(request, append.LogStart, append.Records);
        CopyRecordsResponse response = await run.Target.SendToBrokerAsync(leader, request, token);
        foreach ((Append append, var result) in appends.Zip(response.Partitions))
        {
            if (result.ErrorCode != ErrorCode.None)
            {
                RequestException refusal = new(result.ErrorCode, "the target refused", result.ErrorMessage);
                append.Cursor.Fail(CopyObstacle.Of(refusal)!);
                continue;
            }

            append.Cursor.Partition.Advance(append.Cursor, append.End);
            run.CountBytes(append.Records.Length);
        }
    }

    private sealed record Append(CopyCursor Cursor, RecordBytes Records, long LogStart, long End);
}
