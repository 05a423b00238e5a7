using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Collects the logs that one disk thread has written, makes them durable together, and reports to their groups.
/// </summary>
/// <param name="enqueue">Requests another round for a log that has more to write.</param>
internal sealed class WriteRound(
    FlushPlanner planner, UnflushedLogs unflushed, LaneServices services, Action<GroupOwner> enqueue)
{
    private readonly OwnerReports _reports = new();
    private readonly List<Written> _written = [];

    /// <summary>Whether <see cref="AddDirectory"/> was called since the last flush.</summary>
    public bool HasDirectories { get; private set; }

    public void AddDirectory(string path)
    {
        planner.AddDirectory(path);
        HasDirectories = true;
    }

    /// <summary>Only between two rounds.</summary>
    public void FlushDirectories()
    {
        if (HasDirectories)
            planner.Flush();
        HasDirectories = false;
    }

    /// <param name="truncations">The log's count of truncations before it was written.</param>
    /// <param name="forcesFlush">Flushes a relaxed log too, so that its file can be closed.</param>
    public void Add(GroupOwner owner, int truncations, in WriteOutcome outcome, bool forcesFlush)
    {
        services.Metrics.CountWritten(outcome.Bytes);
        bool flushes = owner.Unflushed.MustFlush(outcome) || forcesFlush;
        var written = new Written(owner, truncations, outcome, flushes && outcome.NeedsFlush);
        if (written.IsFlushed)
            owner.Log.Log.CollectDirty(planner);
        else if (outcome.NeedsFlush)
            unflushed.Add(owner);

        // A relaxed write is reported at once: it need not wait for other logs' flushes.
        if (flushes)
            _written.Add(written);
        else
            Report(written);
    }

    /// <param name="loop">The calling loop, which also runs the rounds of the groups that it reports to.</param>
    public void Flush(ILoop loop)
    {
        _reports.Deliver(loop);
        if (_written.Count == 0)
            return;

        long begun = services.Time.GetTimestamp();
        planner.Flush();
        HasDirectories = false;
        services.Metrics.CountFlush(services.Time.GetElapsedTime(begun));
        foreach (Written written in _written)
        {
            try
            {
                if (!written.Owner.HasFailed)
                    Report(written);
            }
            catch (Exception failure) when (written.Owner.CanIsolateWrite(failure))
            {
                written.Owner.Fail(failure);
            }
        }

        _written.Clear();
        _reports.Deliver(loop);
    }

    private void Report(in Written written)
    {
        PartitionLog log = written.Owner.Log.Log;
        WriteOutcome outcome = written.Outcome;
        if (written.IsFlushed)
        {
            log.Flushed(outcome);
            written.Owner.Unflushed.Flushed();
            unflushed.Remove(written.Owner);
        }

        if (!outcome.IsJournaled)
            log.RecordProgress(outcome.LastIndex);
        if (written.Owner.Log.TakeMaintenance())
            log.Maintain();

        var report = new DiskReport(
            outcome.LastIndex,
            outcome.LastTerm,
            written.Truncations,
            outcome.Status != WriteStatus.Ok,
            outcome.Bytes,
            outcome.Status == WriteStatus.Failed ? outcome.Error?.Message : null);
        _reports.Add(written.Owner, report);
        if (outcome.HasMore && outcome.Status == WriteStatus.Ok)
            enqueue(written.Owner);
    }

    private readonly record struct Written(GroupOwner Owner, int Truncations, WriteOutcome Outcome, bool IsFlushed);
}
