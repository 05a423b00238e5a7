using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Broker.Server.Health;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Periodically checks the partitions that this broker leads for segments beyond the topic's retention, and proposes a
/// log start after them. The deletion takes effect when that entry commits. Between two checks it visits the partitions
/// that cannot wait: those with a full disk, a lowered limit or an unfinished deletion. It also drives the
/// <see cref="StateExpiry"/>.
/// </summary>
internal sealed class RetentionKeeper(
    ReplicaHost host,
    HostedPartitions partitions,
    DiskReads diskReads,
    TopicOptions options,
    DiscardGate gate,
    StateExpiry expiry,
    TimeProvider time,
    ILogger logger)
{
    private const int MaxStepsPerCheck = 100;

    private readonly SortedDictionary<PartitionId, BrokerId> _told = [];
    private readonly Turns _steps = new(1);

    /// <summary>A check found deletions paused, so the next step repeats it.</summary>
    private bool _isCheckPostponed;

    /// <summary>The first offset of a partition that must outlive retention, if there is one.</summary>
    public Func<PartitionId, Offset?> KeepFrom { get; init; } = _ => null;

    /// <param name="effectiveExtension">Returns <c>log.retention.extension.ms</c>.</param>
    public static void Register(HealthConditions health, Func<TimeSpan> effectiveExtension) => health.AddOwn(
        "retention_extended",
        Severity.Note,
        () => effectiveExtension() is { Ticks: > 0 } extension
            ? $"Records and group offsets stay {extension.TotalHours:F1} hours longer than their retention, as after a "
                + "restore. Raise the retention of what you need, and then remove log.retention.extension.ms."
            : null);

    public async Task RunAsync(CancellationToken cancellation)
    {
        int steps = (int)Math.Clamp(options.RetentionCheckInterval.TotalSeconds, 1, MaxStepsPerCheck);
        using var timer = new PeriodicTimer(options.RetentionCheckInterval / steps, SharedTick.Of(time));
        for (long step = 1; await timer.WaitForNextTickAsync(cancellation); step++)
            await StepAsync(isCheck: step % steps == 0, cancellation);
    }

    /// <summary>An additional check. Returns once its deletions are committed, or names one that is not.</summary>
    /// <param name="isAlive">A deletion that waits for a broker that is down does not count.</param>
    public async Task<PartitionId?> CheckNowAsync(Func<BrokerId, bool> isAlive, CancellationToken cancellation)
    {
        await StepAsync(isCheck: true, cancellation);
        foreach (Replica replica in host.Replicas.Where(each => each.Status.IsLeaderReady && HasExpiredRecords(each)))
        {
            // This deletes nothing, but commits after the check's own entry.
            if ((await replica.DeleteRecordsAsync(Offset.Zero)).Outcome != DeletionOutcome.Done
                || (replica.LogStartHolder is var holder && holder != BrokerId.None && isAlive(holder)))
            {
                return replica.Id;
            }
        }

        return null;
    }

    private bool HasExpiredRecords(Replica replica) =>
        gate.RulesOf(replica.Id) is { OlderThan: >= 0 and long olderThan }
        && ExpiredBelow(replica, olderThan) > replica.Log.LogStartOffset;

    private static Offset ExpiredBelow(Replica replica, long olderThan) =>
        replica.Log.RetentionCut(olderThan, -1, replica.CommitIndex)?.FirstOffset ?? Offset.Zero;

    private async Task StepAsync(bool isCheck, CancellationToken cancellation)
    {
        using var turn = await _steps.EnterAsync(cancellation);
        expiry.Begin(isCheck);
        List<Replica> due = Look(Interlocked.Exchange(ref _isCheckPostponed, false) || isCheck);
        expiry.End();
        await VerifyTimestampsAsync(due, cancellation);
    }

    private async Task VerifyTimestampsAsync(List<Replica> leaders, CancellationToken cancellation)
    {
        foreach (Replica replica in leaders)
        {
            try
            {
                if (RulesOf(replica.Id) is not { OlderThan: >= 0 and long olderThan }
                    || !replica.Log.HasUnverifiedTimestamps(olderThan))
                {
                    continue;
                }

                bool stillLeads = await diskReads.RunAsync(() =>
                {
                    replica.Log.VerifyTimestamps(olderThan, cancellation);
                    return replica.Status.IsLeaderReady;
                });
                if (stillLeads)
                    Trim(replica, olderThan);
            }
            catch (Exception failure) when (!cancellation.IsCancellationRequested && replica.CanIsolate(failure))
            {
                replica.Fail(failure);
            }
        }
    }

    /// <summary>Returns the leaders to which it applied retention.</summary>
    private List<Replica> Look(bool isCheck)
    {
        List<Replica> due = [];
        foreach (Replica replica in host.Replicas)
        {
            if (partitions.Find(replica.Id) is not { } partition)
                continue;
            try
            {
                expiry.Visit(replica, partition);
                if (replica.Status.IsLeaderReady && (isCheck || replica.HasFullMember || WasLowered(partition)))
                {
                    Trim(replica);
                    due.Add(replica);
                }

                replica.ReclaimDeleted();
            }
            catch (Exception failure) when (replica.CanIsolate(failure))
            {
                replica.Fail(failure);
            }
        }

        return due;
    }

    private bool WasLowered(Partition partition) => partitions.RetentionLoweredAt(partition.Id) is { } lowered
        && time.GetElapsedTime(lowered) < options.RetentionCheckInterval;

    private PartitionRules? RulesOf(PartitionId id)
    {
        PartitionRules? rules = gate.RulesOf(id);
        if (rules is null && !gate.IsOpen)
            Volatile.Write(ref _isCheckPostponed, true);
        return rules;
    }

    /// <param name="verifiedUpTo">The time for which the log's timestamps have just been verified.</param>
    private void Trim(Replica replica, long verifiedUpTo = long.MaxValue)
    {
        Warn(replica);
        if (RulesOf(replica.Id) is not { Settings.Deletes: true } rules)
            return;

        long olderThan = Math.Min(rules.OlderThan, verifiedUpTo);
        Offset expiredBelow = rules.Settings.RetentionBytes < 0 ? Offset.Zero : ExpiredBelow(replica, olderThan);
        replica.ApplyRetention(
            olderThan,
            rules.Settings.RetentionBytes,
            id => rules.StillApply(RulesOf(id)) ? KeepLocalFrom(id) : Offset.Zero,
            (first, end) => rules.ReportRetention(first, end, expiredBelow));
    }

    // Deleting a local segment deletes the evicted records before it, so those must expire first.
    private Offset? KeepLocalFrom(PartitionId id) =>
        partitions.Find(id) is { HasEvicted: false } ? KeepFrom(id) : Offset.Zero;

    // Warns once per blocking replica, not once per check.
    private void Warn(Replica replica)
    {
        BrokerId holder = replica.LogStartHolder;
        if (holder == BrokerId.None)
            _told.Remove(replica.Id);
        else if (!_told.TryGetValue(replica.Id, out BrokerId told) || told != holder)
            ReconciliationLog.RetentionHeld(logger, replica.Id, _told[replica.Id] = holder);
    }
}
