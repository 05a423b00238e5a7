using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;
using Broker.Server.Services;
using Broker.Server.Services.Queues;

namespace Broker.Server.Routing.Calls;

/// <summary>Serves routed receives and acknowledgements in the partitions that this broker leads.</summary>
internal sealed class LocalQueues(QueueService queues)
{
    public SessionLocks NewLocks() => new(queues);

    /// <param name="unlocks">Only creates the group's state, and unlocks the records that it acquired.</param>
    public async ValueTask<RoutedResult> ReceiveAsync(ReceiveCall call, SessionLocks locks, bool unlocks)
    {
        ShareRound round = queues.Begin(call.Group, call.Holder.ToString());
        try
        {
            foreach (ReadPosition each in call.Partitions)
            {
                SharePart part = round.Add(new TopicRef(null, call.Topic), each.Partition);
                part.Fetches = true;
                part.Delivery.Acquisition.Kind = call.HoldsLocks ? LockKind.Session : LockKind.Receipt;
                if (call.Traits.HasFlag(ConsumerTraits.Concurrent))
                    part.Delivery.Acquisition.IsSequential = false;
            }

            if (queues.Select(round, call.Selector) is { } invalid)
                return RoutedResult.Of(call, invalid.Code, invalid.Message);

            // The calling broker has checked the feature level, and may know a newer one.
            round.Consumer = unlocks ? null : IdentityOf(call);
            (int maxRecords, int maxBytes, TimeSpan wait) = call.Limits;
            ValueTask<ErrorCode> running = queues.RunAsync(call.Caller, round, new(maxRecords, maxBytes, wait));

            // Before the wait, because the session may be released during it.
            foreach (SharePart part in round.Parts.Where(part => call.HoldsLocks && part.Presence is not null))
                locks.Add(call.Holder, call.Group, new PartitionId(call.Topic, part.Index));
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
                    locks.Add(call.Holder, call.Group, new PartitionId(call.Topic, part.Index));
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

    public async ValueTask<PartResult> AcknowledgeAsync(AcknowledgeCall call)
    {
        using ShareRound round = queues.Begin(call.Group, call.Holder.ToString());
        round.Transaction = call.Transaction;
        SharePart part = round.Add(new TopicRef(null, call.Topic), call.Partition);
        part.Acknowledgements.AddRange(call.Acknowledgements);
        ErrorCode error = await queues.RunAsync(call.Caller, round);
        if (error != ErrorCode.None)
            return new(call.Partition, error);

        return part.AcknowledgeError != ErrorCode.NotLeaderOrFollower
                ? new(call.Partition, part.AcknowledgeError, part.AcknowledgeMessage ?? part.Message)
            : part.Share is null ? new(call.Partition, ErrorCode.LeaderNotAvailable)
            : new(call.Partition, ErrorCode.RequestTimedOut, "The leader changed during the acknowledgement.");
    }

    public ErrorCode Claim(ClaimLocksCall call, SessionLocks locks)
    {
        var partition = new PartitionId(call.Topic, call.Partition);
        ErrorCode error = queues.Claim(call.Group, call.Holder.ToString(), partition, call.Held);
        locks.Add(call.Holder, call.Group, partition);
        return error;
    }

    private static ConsumerIdentity IdentityOf(ReceiveCall call) => call.Traits.HasFlag(ConsumerTraits.Passive)
        ? new(ConsumerLifetime.Request) { IsPassive = true }
        : new(LifetimeOf(call), call.Traits.HasFlag(ConsumerTraits.Exclusive));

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
}
