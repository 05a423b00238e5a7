using Broker.Metadata;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>What a share-partition waits for, so that a test can skip time from one event to the next.</summary>
/// <param name="Work">What its consumers are about to do, or null. The text changes with their progress.</param>
/// <param name="Progress">Grows with every record that arrives or is delivered.</param>
/// <param name="UntilDue">Milliseconds until the next delay or backoff ends for a consumer.</param>
/// <param name="UntilTimeout">Milliseconds until the next lock or job expires.</param>
internal sealed record QueueOutlook(string? Work, long Progress, long UntilDue, long UntilTimeout)
{
    public static readonly QueueOutlook Idle = new(null, 0, Never, Never);

    private const long Never = long.MaxValue;

    /// <summary>A consumer of any client has stopped once it has not fetched for this long.</summary>
    private const int MaxFetchPauseMs = 1000;

    /// <summary>Expiries are grouped, because no consumer waits for the exact time.</summary>
    private const int ExpiryStepMs = 1000;

    /// <param name="hasReader">A consumer is known to have subscribed, even if it has not fetched yet.</param>
    public static QueueOutlook Of(SharePartition share, QueueResources resources, bool hasReader)
    {
        ShareStateResult state = share.Describe();
        bool isRead = hasReader || share.HasFetches || share.Consumers.Count() > 0 || state.IdleMs < MaxFetchPauseMs;
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine is null)
                return Idle;

            long progress = share.Limit + share.Counts[DeliveryEvent.Delivered];
            long expiry = machine.Index?.NextExpiry is < Never and { } at ? Math.Max(1, at - resources.Now) : Never;
            long timeout = expiry == Never ? Never : Math.Max(expiry, ExpiryStepMs);
            foreach (OffsetRun<RecordLock> run in machine.Locks.Runs)
            {
                if (!run.Value.IsOfSession && resources.Renewing?.Contains(run.Value.Member) != true)
                    timeout = Math.Min(timeout, Math.Max(0, run.Value.Expiry - share.Uptime) + 1);
            }

            bool isReady = isRead && (machine.UntilDue <= 0 || machine.TryFindReady(0, share.Limit, out _));
            string? work = isReady || machine.InFlight + machine.Ledger.Held > 0 || state.PendingDeadLetters > 0
                ? $"'{share.Group}' has {state.InFlight} of {state.Backlog} jobs of {share.Store.Id} in flight, after "
                    + $"{share.Counts[DeliveryEvent.Delivered]} deliveries"
                : null;
            return share.Kind.RoutesWhenDue
                ? new(work, progress, expiry, Never)
                : new(work, progress, isRead && machine.UntilDue > 0 ? machine.UntilDue : Never, timeout);
        }
    }
}
