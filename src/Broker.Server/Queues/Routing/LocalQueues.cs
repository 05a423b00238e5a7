using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Queues.Transient;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Services;
using Broker.Storage;

namespace Broker.Server.Queues.Routing;

/// <summary>Serves the routed calls for the queues that this broker leads or owns.</summary>
internal sealed class LocalQueues(
    QueueService queues, ShareReplicas replicas, TransientQueues transient, TimeProvider time)
{
    private const int MaxMarkerPauseMs = 256;
    private const string Deleted = "The queue was deleted.";

    private static readonly TimeSpan LetterTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Takes effect before it first yields, unless it waits for memory or counts the queue.</summary>
    public async ValueTask<RoutedResult> RunAsync(RoutedCall call, SessionLocks locks)
    {
        TransientQueue? queue = call.Owner is null ? null : transient.Find(call.Topic);
        if (call.Owner is not null && queue is null)
            return RoutedResult.Of(call, ErrorCode.UnknownTopicOrPartition, Deleted);
        RoutedResult result = call switch
        {
            ReceiveCall receive => await ReceiveAsync(receive, queue, locks, unlocks: false),
            SubscribeCall subscribe => await ReceiveAsync(subscribe.AsReceive(), null, locks, unlocks: true),
            AcknowledgeCall acknowledge => new([await AcknowledgeAsync(acknowledge, queue)]),
            ClaimLocksCall claim => RoutedResult.Of(call, Claim(claim, locks)),
            CountCall count => await CountAsync(count, queue),
            DetachCall detach => new([.. call.Partitions.Select(each => Detach(detach, each.Partition, queue))]),
            PurgeCall when queue is not null => new([await PurgeAsync(queue)]),
            EndQueueCall end when queue is not null => new([await EndAsync(end, queue)]),
            TransientAppendCall append => new([await AppendAsync(append, queue!)]),
            _ => RoutedResult.Of(call, ErrorCode.UnsupportedVersion),
        };
        if (queue is not ({ IsUnused: true } or { Share.IsClosed: true }) || call is AppendCall or EndQueueCall)
            return result;

        // The caller may declare the name again at once.
        result.Dispose();
        return await queue.Closed.WithinAsync(call.Caller.Timeout, time, CancellationToken.None)
            ? RoutedResult.Of(call, ErrorCode.UnknownTopicOrPartition, Deleted)
            : RoutedResult.Of(call, ErrorCode.RequestTimedOut, "The unused queue's deletion waits for the quorum.");
    }

    /// <param name="group">Null for a transient queue.</param>
    /// <param name="mayReturn">Only the session's lane has ended.</param>
    public void Release(Guid holder, string? group, PartitionId partition, bool mayReturn)
    {
        if (group is not null)
            queues.Release(group, holder.ToString(), [partition]);
        else if (transient.Find(partition.Topic) is { } queue && queue.Share.Release(holder.ToString()))
            queue.Touch(mayReturn);
    }

    private static async Task<QueueResult> PurgeAsync(TransientQueue queue)
    {
        queue.Touch();
        ShareStateResult done = await BacklogTrimmer.PurgeAsync(queue.Share, before: null, earlier: null);
        return new(0, done.Error) { Counts = new(done.Purged, 0, 0) };
    }

    private static ConsumerIdentity IdentityOf(ReceiveCall call) => call.Traits.HasFlag(ConsumerTraits.Passive)
        ? new(ConsumerLifetime.Request) { IsPassive = true }
        : new(LifetimeOf(call), call.Traits.HasFlag(ConsumerTraits.Exclusive)) { Priority = call.Priority };

    private static ConsumerLifetime LifetimeOf(ReceiveCall call) =>
        call.HoldsLocks ? ConsumerLifetime.Session
            : call.Traits.HasFlag(ConsumerTraits.Named) ? ConsumerLifetime.Named
            : ConsumerLifetime.Request;

    private static ReceiveResult ResultOf(ShareRound round, SharePart part) => new(part.Index, part.Error, part.Message)
    {
        IsIsolated = part.Delivery.Acquisition.IsIsolated,
        Ranges = part.Delivery.Ranges,
        IsDownloading = part.Delivery.Download is not null,
        Records = part.Delivery.Bytes > 0 ? new RecordBytes(part.Delivery.Batches) : default,
        LockDurationMs = round.LockDurationMs,
    };

    private async ValueTask<QueueResult> AppendAsync(TransientAppendCall call, TransientQueue queue)
    {
        if (await transient.AdmitAsync(queue, call.Batch.Length, call.Caller.Timeout) is { } refusal)
            return new(0, refusal.Code, refusal.Message);
        (SharedBuffer buffer, int start, int length, _) = call.Batch;
        return await queue.AppendAsync(buffer.Memory.Slice(start, length)) is { } refused
            ? new(0, ErrorCode.None) { Ranges = refused.ConvertAll(index => new AcquiredRange(index, index, 0)) }
            : new(0, ErrorCode.UnknownTopicOrPartition, Deleted);
    }

    private async ValueTask<QueueResult> EndAsync(EndQueueCall call, TransientQueue queue)
    {
        (ErrorCode refusal, long messages) = await queue.EndAsync(call.IfUnused, call.IfEmpty);
        if (refusal == ErrorCode.None)
            _ = transient.DeleteIfAbandonedAsync(queue, call.Caller.Timeout);
        return new(0, refusal) { Counts = new(messages, 0, 0) };
    }

    /// <param name="unlocks">Only creates the group's state, and unlocks the records that it acquired.</param>
    private async ValueTask<RoutedResult> ReceiveAsync(
        ReceiveCall call, TransientQueue? queue, SessionLocks locks, bool unlocks)
    {
        if (queue?.TryAttach(call.Holder.ToString(), IdentityOf(call), call.Caller) == false)
            return RoutedResult.Of(call, SoleConsumers.Refused, "The queue is in exclusive use.");
        string? group = queue is null ? call.Group : null;
        ShareRound round = queues.Begin(call.Group, call.Holder.ToString());
        try
        {
            foreach (ReadPosition each in call.Partitions)
            {
                SharePart part = round.Add(new TopicRef(null, call.Topic), each.Partition);
                (part.Fetches, part.Share) = (true, queue?.Share);
                part.Delivery.Acquisition.Kind = call.HoldsLocks ? LockKind.Session : LockKind.Receipt;
                if (call.Traits.HasFlag(ConsumerTraits.Concurrent))
                    part.Delivery.Acquisition.IsSequential = false;
            }

            if (QueueService.Select(round, call.Selector) is { } invalid)
                return RoutedResult.Of(call, invalid.Code, invalid.Message);

            round.Consumer = unlocks ? null : IdentityOf(call);
            (int maxRecords, int maxBytes, TimeSpan wait) = call.Limits;
            ValueTask<ErrorCode> running = queues.RunAsync(call.Caller, round, new(maxRecords, maxBytes, wait));

            // Before the wait, because the session may be released during it.
            foreach (SharePart part in round.Parts.Where(part => call.HoldsLocks && part.Presence is not null))
                locks.Add(call.Holder, group, new PartitionId(call.Topic, part.Index));
            ErrorCode error = await running;
            if (error != ErrorCode.None)
                return RoutedResult.Of(call, error);

            foreach (SharePart part in round.Parts.Where(static part => part.Delivery.Ranges.Count > 0))
            {
                if (unlocks)
                {
                    part.Share!.Update(machine => machine.Cancel(part.Delivery.Acquisition));
                    part.Delivery.Clear();
                }
                else if (call.HoldsLocks)
                {
                    locks.Add(call.Holder, group, new PartitionId(call.Topic, part.Index));
                }
            }

            return new RoutedResult([.. round.Parts.Select(part => ResultOf(round, part))]) { Owner = round };
        }
        catch
        {
            round.Dispose();
            throw;
        }
    }

    private async ValueTask<PartResult> AcknowledgeAsync(AcknowledgeCall call, TransientQueue? queue)
    {
        PartResult result = await ApplyAsync(call, queue);
        if (queue is null)
            return result;

        // The owner of a transient queue skips lost locks, so the calling broker need not repeat the others.
        bool hasFailed = result.Error != ErrorCode.None;
        foreach (Acknowledgement each in hasFailed ? TransientWire.Singly(call.Acknowledgements) : [])
            await ApplyAsync(call with { Acknowledgements = [each] }, queue);

        // A client may delete its queue, or leave, right after it has rejected messages.
        if (call.Acknowledgements.Any(static each => each.Type == AcknowledgeType.Reject))
            await queue.Share.DeadLetters.DrainAsync(call.Caller.Timeout);
        return new(0, ErrorCode.None);
    }

    private async ValueTask<PartResult> ApplyAsync(AcknowledgeCall call, TransientQueue? queue)
    {
        using ShareRound round = queues.Begin(call.Group, call.Holder.ToString());
        round.Transaction = call.Transaction;
        SharePart part = round.Add(new TopicRef(null, call.Topic), call.Partition);
        part.Share = queue?.Share;
        part.Acknowledgements.AddRange(call.Acknowledgements);
        ErrorCode error = await queues.RunAsync(call.Caller, round);
        if (error != ErrorCode.None)
            return new(call.Partition, error);

        return part.AcknowledgeError != ErrorCode.NotLeaderOrFollower
                ? new(call.Partition, part.AcknowledgeError, part.AcknowledgeMessage ?? part.Message)
            : part.Share is null ? new(call.Partition, ErrorCode.LeaderNotAvailable)
            : new(call.Partition, ErrorCode.RequestTimedOut, "The leader changed during the acknowledgement.");
    }

    private ErrorCode Claim(ClaimLocksCall call, SessionLocks locks)
    {
        var partition = new PartitionId(call.Topic, call.Partition);
        ErrorCode error = queues.Claim(call.Group, call.Holder.ToString(), partition, call.Held);
        locks.Add(call.Holder, call.Group, partition);
        return error;
    }

    private async ValueTask<RoutedResult> CountAsync(CountCall call, TransientQueue? queue)
    {
        queue?.Touch();
        var parts = new PartResult[call.Partitions.Length];
        for (int i = 0; i < parts.Length; i++)
            parts[i] = await CountAsync(call, call.Partitions[i].Partition, queue);
        return new(parts);
    }

    private async ValueTask<QueueResult> CountAsync(CountCall call, int index, TransientQueue? queue)
    {
        (SharePartition? share, ErrorCode error) = Find(new(call.Topic, index), call.Group, queue);
        if (share is null)
            return new(index, error);

        if (call.AwaitsPending)
        {
            long end = share.Store.EndOf(readCommitted: false);
            for (int ms = 1; share.Limit < end && ms <= MaxMarkerPauseMs; ms *= 2)
                await Task.Delay(TimeSpan.FromMilliseconds(ms), time);
            await BacklogTrimmer.SendDueLettersAsync(share, LetterTimeout);
        }

        (long records, long bytes) = await BacklogCounter.CountReadyAsync(share);
        return share.IsClosed
            ? new(index, ErrorCode.NotLeaderOrFollower)
            : new(index, ErrorCode.None) { Counts = new(records, bytes, share.Consumers.Count()) };
    }

    private PartResult Detach(DetachCall call, int index, TransientQueue? queue)
    {
        (SharePartition? share, ErrorCode error) = Find(new(call.Topic, index), call.Group, queue);
        if (share?.Consumers.Leave(NamedHolders.ConsumerOf(call.Holder.ToString())) == true)
            queue?.Touch();
        return new(index, error);
    }

    private (SharePartition?, ErrorCode) Find(PartitionId id, string group, TransientQueue? queue) =>
        queue is null ? replicas.Find(id, group) : (queue.Share, ErrorCode.None);
}
