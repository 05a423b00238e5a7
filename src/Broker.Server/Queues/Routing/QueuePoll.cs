using System.Runtime.InteropServices;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Reading;

namespace Broker.Server.Queues.Routing;

/// <summary>One receive. It unlocks the records that it acquired and does not return.</summary>
internal sealed class QueuePoll(
    LeaderCalls leaders, CallerAccess access, Destination destination, string group, RoutedMember member,
    ReceiveLines lines, FetchOptions options, RecordDecoder page)
    : LeaderPoll<ReceiveCall, ReceiveResult>(leaders, options, page)
{
    private static readonly TimeSpan MaxIdleWait = TimeSpan.FromSeconds(1);

    private int _lockDurationMs;

    /// <summary>Whether it may be the exclusive or single active consumer.</summary>
    public required Func<bool> HasStandbys { private get; init; }

    protected override bool IsDecided => base.IsDecided || member.IsIsolating;

    protected override Routed<Destination> Find() => access.AuthorizeGroup(AclOperation.Read, group) is { } denial
        ? denial
        : access.Refresh(destination, AclOperation.Read);

    /// <summary>
    /// A session that holds records skips the line: it may have to wait for its fair share of the locks, and would
    /// block other receives meanwhile. So does one with a selector, which waits for other records than they do.
    /// Standbys would fill the line, and keep the active consumer waiting.
    /// </summary>
    protected override async Task PollAsync(long end, CancellationToken stop)
    {
        if ((member.IsIsolating || member.AwaitedPartition >= 0) && member.WhenIdle() is { IsCompleted: false } idle)
        {
            TimeSpan pause = Remaining(end) is var left && left < MaxIdleWait ? left : MaxIdleWait;
            await Waiting.FirstAsync([idle, Task.Delay(pause, Leaders.Deadlines.Time, stop)]);
        }

        member.IsIsolating &= member.HasRecords;
        if (member.IsIsolating)
            return;

        TimeSpan wait = Remaining(end);
        bool skipsLine = wait == TimeSpan.Zero || member.HasRecords || Options.Selector is not null
            || HasStandbys();
        using IDisposable? place =
            skipsLine ? null : await lines.EnterAsync(new(group, destination.Id, member.Priority), wait, stop);
        await base.PollAsync(end, stop);
    }

    protected override ReceiveCall Plan(Destination topic)
    {
        int count = topic.Partitions;
        uint rotation = member.AwaitedPartition >= 0 ? (uint)member.AwaitedPartition : lines.NextRotation();
        member.AwaitedPartition = -1;
        ReadPosition[] all =
            [.. Enumerable.Range(0, count).Select(i => new ReadPosition((int)((rotation + i) % count), 0))];
        return member.Receive(topic, group) with { Partitions = all, Selector = Options.Selector };
    }

    protected override async Task<RoutedResult> CallAsync(BrokerId leader, ReceiveCall call)
    {
        // A cancelled call may have locked records. Until they are returned, this one would get those after them.
        await member.WhenDiscarded(leader);
        member.AddLeader(leader);
        return await base.CallAsync(leader, call with { Unclaimed = late => Discard(leader, call, late) });
    }

    protected override void Abandoned(BrokerId leader, Task discarded) => member.AddDiscard(leader, discarded);

    protected override async ValueTask TakeAsync(BrokerId leader, ReceiveCall call, ReceiveResult part)
    {
        if (part.Error != ErrorCode.None)
        {
            Error ??= part.Failure;
            return;
        }

        _lockDurationMs = part.LockDurationMs;
        if (part.Ranges.Count == 0)
            return;

        // Only this broker knows what the session holds in other partitions.
        if (member.IsIsolating || (part.IsIsolated && member.HasRecords))
        {
            member.AwaitedPartition = part.IsIsolated ? part.Index : member.AwaitedPartition;
            Unlock(leader, call, part, 0, hasFailed: false);
            return;
        }

        int before = Page.Records.Count;
        (long next, string? failure) = await Page.AddAsync(call, part, part.Ranges[0].First);
        member.Received(call, part.Index, leader, CollectionsMarshal.AsSpan(Page.Records)[before..]);
        member.IsIsolating = part.IsIsolated && Page.Records.Count > before;
        Unlock(leader, call, part, next, hasFailed: failure is not null);
    }

    protected override void Discard(BrokerId leader, ReceiveCall call, RoutedResult result)
    {
        using (result)
            Array.ForEach(result.Parts, part => Unlock(leader, call, (ReceiveResult)part, 0, hasFailed: false));
    }

    protected override FetchResult Complete(FetchResult result) =>
        result with { LockDuration = TimeSpan.FromMilliseconds(_lockDurationMs), Unavailable = [.. Unavailable] };

    /// <summary>If this call fails, the locks end with the leader's term, the lane or their duration.</summary>
    /// <param name="hasFailed">
    /// The first record is unreadable. Its delivery counts, so it eventually reaches the limit.
    /// </param>
    private void Unlock(BrokerId leader, ReceiveCall call, ReceiveResult part, long from, bool hasFailed)
    {
        List<Acknowledgement> unlocked = [];
        foreach (AcquiredRange range in part.Ranges)
        {
            long first = Math.Max(range.First, from);
            if (hasFailed && unlocked.Count == 0 && first <= range.Last)
                unlocked.Add(Acknowledger.Of(first, first++, Settlement.Release));
            if (first <= range.Last)
                unlocked.Add(Acknowledger.Of(first, range.Last, Settlement.Return));
        }

        if (unlocked.Count == 0)
            return;
        var back = new AcknowledgeCall(access.Authorized, call.Topic, [new(part.Index, 0)], group, member.Id, unlocked);
        _ = Leaders.CallAsync(leader, back with { Owner = call.Owner });
    }
}
