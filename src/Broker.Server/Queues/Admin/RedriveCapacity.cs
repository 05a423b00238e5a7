using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;
using Broker.Server.Routing.Operations;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Keeps every kind of redrive from writing what its target would discard. Thread-safe.</summary>
internal sealed class RedriveCapacity(IClusterView cluster, Lazy<MessageFlow> flow)
{
    /// <summary>Refuses a target that would discard the letters at once.</summary>
    public void RequireKeeping(Destination target)
    {
        QueueImage? queue = cluster.Image.FindQueue(target.Id);
        if (queue is { Rules.TtlMs: 0 } && !KeepsFailed(queue))
            throw Refuse($"'{target.Name}' has a TTL of 0, and would discard the letters; name another target");
        if (queue?.Kind.RoutesWhenDue == true)
            throw Refuse($"'{target.Name}' holds a delayed exchange's messages; name a queue that is bound to it");
    }

    /// <summary>Also refuses letters that would make a full target discard its oldest messages.</summary>
    public async Task RequireFitAsync(RedriveStep step, Destination target, OutgoingRecord[] letters)
    {
        RequireKeeping(target);
        if (cluster.Image.FindQueue(target.Id) is { Rules.DropsOldest: true } queue && !KeepsFailed(queue)
            && await CountFittingAsync(step.Call, step.Session, target, letters) is var fitting
            && fitting < letters.Length)
        {
            throw Refuse($"'{target.Name}' discards its oldest messages when it is full, and only {fitting} more fit; "
                + "redrive fewer, lift its limit, or set --overflow reject");
        }
    }

    /// <summary>How many of the letters stay within the target's limits; 0 if it cannot be counted.</summary>
    public async Task<int> CountFittingAsync(
        CallContext call, ICallerSession session, Destination target, OutgoingRecord[] letters)
    {
        QueueRules? rules = cluster.Image.FindQueue(target.Id)?.Rules;
        if (rules is null or { MaxLength: null, MaxBytes: null })
            return letters.Length;
        long[] unstable = rules.DropsOldest && target.Owner is null
            ? await CountUnstableAsync(session, target)
            : new long[target.Partitions];
        if (rules.MaxBytes is not null && unstable.Any(each => each > 0))
            return 0;
        QueueCounts[] counts;
        try
        {
            counts = await flow.Value.Queues.CountPartitionsAsync(call with { IsAuthorized = true }, target, false)
                ?? new QueueCounts[target.Partitions];
        }
        catch (ReplyException)
        {
            return 0;
        }

        // The length limit is per partition. The letters that select none go to one, which may be the fullest.
        ClusterImage image = cluster.Image;
        RecordPlacement? placement = image.FindTopic(target.Id) is { } topic ? new(image, topic) : null;
        long[] lengths = [.. counts.Zip(unstable, (count, more) => count.Messages + more)];
        (long bytes, long longest, long unplaced) = (counts.Sum(each => each.Bytes), lengths.Max(), 0);
        return letters.TakeWhile(Fits).Count();

        bool Fits(OutgoingRecord letter)
        {
            long length = (letter.Partition ?? placement?.PartitionOf(letter)) is { } index && index < lengths.Length
                ? ++lengths[index]
                : 0;
            (longest, unplaced) = (Math.Max(longest, length), unplaced + (length == 0 ? 1 : 0));
            return !((unplaced > 0 ? longest + unplaced : length) > rules.MaxLength)
                && !((bytes += letter.Value?.Length ?? 0) > rules.MaxBytes);
        }
    }

    private static AdminException Refuse(string message) => new(ErrorCode.PolicyViolation, message);

    /// <summary>For each partition, the offsets behind an open transaction, which a queue does not count yet.</summary>
    private static async Task<long[]> CountUnstableAsync(ICallerSession session, Destination target)
    {
        var ends = (await session.FindOffsetsAsync(target, ReadPosition.Latest, readCommitted: false)).OrThrow();
        var stable = (await session.FindOffsetsAsync(target, ReadPosition.Latest)).OrThrow();
        return [.. ends.Zip(stable, (end, last) => Math.Max(0, end.Offset - last.Offset))];
    }

    // A dead-letter exchange may be missing, or lead nowhere.
    private bool KeepsFailed(QueueImage queue) => queue.Rules is { KeepsFailedRecords: true } rules
        && (!rules.UsesDeadLetterExchange || rules.KeepsUnrouted
            || new Routes(
                    cluster.Image, queue.Address!.VirtualHost, rules.DeadLetterExchange!, rules.DeadLetterRoutingKey,
                    new())
                .Targets.Any(id => id != queue.Id && id != TopicId.Empty));
}
