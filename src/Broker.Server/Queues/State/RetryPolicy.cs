using Broker.Metadata;

namespace Broker.Server.Queues.State;

/// <summary>
/// Decides when a failed record is delivered again, with how many others, and when it is given up. Not thread-safe.
/// </summary>
internal sealed class RetryPolicy
{
    /// <summary>Without a limit the stored count stops here, below the half at which fetches are throttled.</summary>
    private const int MaxUnlimitedCount = 16_000;

    public QueueRules Config { get; set; } = new();

    /// <summary>
    /// Records with one delivery left whose session was lost. After a failover, one more loss finds them again.
    /// </summary>
    public RangeMap<bool> Suspects { get; } = new();

    /// <summary>The group receives dead letters, so one that fails again is parked.</summary>
    public bool KeepsLetters { get; set; }

    /// <summary>Whether a record that is given up finishes, instead of becoming a pending dead letter.</summary>
    public bool Discards => !Config.HasDeadLetters && !KeepsLetters && !IsPaused;

    /// <summary>The config may be stale, so it must discard nothing.</summary>
    public bool IsPaused { get; set; }

    /// <summary>During a pause, the delivery limit applies only if a dead letter keeps the record.</summary>
    public bool MayExhaust => !IsPaused || KeepsLetters || Config.KeepsFailedRecords;

    public int DeliveryLimit => Math.Min(Config.DeliveryCountLimit, short.MaxValue);

    private bool IsUnlimited => Config is { IsDeclared: true, DeliveryCountLimit: int.MaxValue };

    /// <summary>The state of records whose delivery has failed.</summary>
    /// <param name="now">Unix milliseconds.</param>
    public RecordState AfterFailure(in RecordLock held, bool backsOff, long now)
    {
        // A session's first retry is immediate: JMS applications expect that of a rollback.
        int deliveries = IsUnlimited ? Math.Min(held.Deliveries, MaxUnlimitedCount) : held.Deliveries;
        backsOff &= deliveries > 1 || !held.IsOfSession || Config.Ordering == ShareOrdering.None;
        if (deliveries >= DeliveryLimit && MayExhaust)
            return new RecordState(RecordStatus.Exhausted, deliveries);

        long backoff = (long)Math.Min(
            Math.ScaleB(Config.RetryBackoff.TotalMilliseconds, deliveries - 1),
            Config.MaxRetryBackoff.TotalMilliseconds);

        // The clock is rounded down to a millisecond, so one is added.
        long notBefore = backsOff && backoff > 0 ? now + backoff + 1 : 0;
        return new RecordState(RecordStatus.Available, deliveries, notBefore);
    }

    /// <summary>
    /// Returns the locks of a member that has left, with the deliveries that count. Any record that a session held may
    /// have crashed it, so only one that it held alone is given up. The others become suspects.
    /// </summary>
    public OffsetRun<RecordLock> Spare(in OffsetRun<RecordLock> run)
    {
        int spared = DeliveryLimit - 1;
        if (!run.Value.IsOfSession || spared <= 0 || run.Value.Deliveries < spared
            || (Suspects.TryFind(run.First, out var suspect) && suspect.First == run.First))
        {
            return run;
        }

        Suspects.Set(run.First, run.End, true);
        return run with { Value = run.Value with { Deliveries = spared } };
    }

    /// <summary>
    /// A record that crashes its consumer must not use up its neighbours' attempts. As in Kafka, each delivery in the
    /// second half of the limit halves the fetch, and the last one is made alone.
    /// </summary>
    /// <param name="neighbours">How many records were probably delivered together with the next ones.</param>
    public void Throttle(Acquisition fetch, int deliveries, long neighbours, bool isSuspect)
    {
        int halvings = deliveries + 1 - Math.Max(2, (DeliveryLimit + 1) / 2);
        if (halvings > 0 && !fetch.IsThrottled)
        {
            long size = Math.Min(fetch.Target, neighbours) >> Math.Min(halvings, 31);
            fetch.Target = fetch.Ceiling = (int)Math.Max(1, size);
            fetch.IsThrottled = true;
        }

        if (isSuspect || (deliveries >= 2 && deliveries == DeliveryLimit - 1))
            fetch.Target = fetch.Ceiling = 1;
    }
}
