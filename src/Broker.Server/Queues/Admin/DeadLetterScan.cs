using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Finds out whose unhandled records are in the dead-letter topic of a queue that is being deleted. Only their headers
/// show that: a redrive passes the records of other groups, and a former user has no config. Not thread-safe.
/// </summary>
internal sealed class DeadLetterScan(
    string queue, TopicImage topic, QueueContents contents, GroupRequests groups, TimeProvider time)
{
    /// <summary>Bounds memory and requests. The records of further groups count as unhandled.</summary>
    private const int MaxGroups = 100;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);
    private static readonly FetchOptions Page =
        new(10_000, TimeSpan.Zero) { SkipsDeleted = true, AllowsLargeRecords = true };

    private readonly Dictionary<string, Dictionary<TopicPartition, (long Offset, string? Metadata)>> _redriven = [];
    private readonly long[] _next = new long[topic.Partitions.Count];
    private bool _hasGivenUp;

    public TopicImage Topic => topic;

    /// <summary>Whether the queue's own dead letters are given up.</summary>
    public required bool IsForced { get; init; }

    /// <summary>Whether the queue uses the topic, and so owns the records that name no group.</summary>
    public required bool IsConfigured { get; init; }

    /// <summary>The queue's dead letters that prevent the deletion. May include other groups' records.</summary>
    public long Own { get; private set; }

    /// <summary>Why the topic must outlive the queue; null if nothing is known against its deletion.</summary>
    public string? ReasonToKeep { get; set; }

    /// <summary>The end offsets at the last read; null if the topic was not read.</summary>
    public long[]? Ends { get; private set; }

    /// <summary>Keeps the topic, and reads no more of it.</summary>
    public void GiveUp(string reason) => (ReasonToKeep, _hasGivenUp) = (ReasonToKeep ?? reason, true);

    /// <summary>Reads from where the last call ended to the current end, unless it stalls for the timeout.</summary>
    public async Task ContinueAsync(CallContext call)
    {
        if (Own > 0 || _hasGivenUp)
            return;

        LetterRange[] logs = await contents.FindRangesAsync(call, topic);
        long[] ends = Ends = [.. logs.Select(log => log.End)];
        if (IsForced && ReasonToKeep is not null)
            return;

        long progressed = time.GetTimestamp();
        for (int index = 0; index < _next.Length; index++)
        {
            _next[index] = Math.Max(_next[index], logs[index].First);
            while (await SkipRedrivenAsync(call, index, ends[index]) && Own == 0)
            {
                if (IsForced && ReasonToKeep is not null)
                    return;
                if (await TryReadPageAsync(call, index))
                {
                    progressed = time.GetTimestamp();
                }
                else if (time.GetElapsedTime(progressed) <= call.Timeout)
                {
                    await Task.Delay(RetryPause, time, call.Cancellation);
                }
                else
                {
                    GiveUp("it could not be read to its end");
                    return;
                }
            }

            Own += await contents.CountLettersAsync(call, topic, index, new(_next[index], ends[index]));
        }
    }

    /// <summary>Returns whether records remain.</summary>
    private async Task<bool> SkipRedrivenAsync(CallContext call, int index, long end)
    {
        if (_next[index] >= end)
            return false;

        // What the queue's redrive skipped matters only until the topic is known to stay.
        (long Offset, string?) position = await PositionOfAsync(call, queue, index);
        if (ReasonToKeep is not null || TopicCursor.CopiedFrom(position) <= _next[index])
            _next[index] = Math.Max(_next[index], Math.Min(position.Offset, end));
        return _next[index] < end;
    }

    /// <summary>False if an open transaction or a download holds up the read.</summary>
    private async Task<bool> TryReadPageAsync(CallContext call, int index)
    {
        (IReadOnlyList<IncomingRecord> page, long next) =
            await contents.ReadLettersAsync(call, QueueContents.DestinationOf(topic), new(index, _next[index]), Page);
        foreach (IncomingRecord record in page)
        {
            string? group = DeadLetterOrigin.From(RedriveBatch.HeadersOf(record))?.Group;
            bool isPassed = record.Offset < (await PositionOfAsync(call, group ?? queue, index)).Offset;
            if (group is null && (!IsConfigured || (isPassed && !IsForced)))
                ReasonToKeep ??= "it has records that are not dead letters";
            else if (!isPassed && (group ?? queue) != queue)
                ReasonToKeep ??= "it has dead letters of another group that were not redriven";
            else if (!isPassed && !IsForced)
                Own++;
        }

        bool hasMoved = next != _next[index];
        _next[index] = next;
        return hasMoved;
    }

    private async ValueTask<(long Offset, string? Metadata)> PositionOfAsync(CallContext call, string group, int index)
    {
        // Any writer can put any text into the header.
        if (!_redriven.TryGetValue(group, out var offsets) && _redriven.Count < MaxGroups
            && group.Length < short.MaxValue / 4)
        {
            offsets = await groups.FetchOffsetsAsync(call, Redriver.IdOf(group));
            _redriven[group] = offsets;
        }

        return offsets?.GetValueOrDefault(new(topic.Name, index)) ?? default;
    }
}
