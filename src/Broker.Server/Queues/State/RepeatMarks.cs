namespace Broker.Server.Queues.State;

/// <summary>
/// Tracks the records that a consumer may have seen although no delivery was counted. A leader commits
/// <see cref="ShareLedger.Sent"/> before it sends a record. Under load it commits ahead, so that fetches need not wait.
/// Not thread-safe.
/// </summary>
internal sealed class RepeatMarks(ShareLedger ledger)
{
    private const int MaxRuns = 64;
    private const int MaxAhead = 1 << 16;
    private const int PeriodMs = 1_000;

    /// <summary>The leader commits ahead by this fraction of the records that it sends in a period.</summary>
    private const int AheadDivisor = 8;

    private RangeMap<bool>? _committed;
    private (RangeMap<bool> Sent, Task<bool> Commit)? _writing;
    private (long Period, long Records, long Before) _rate;

    /// <summary>The records that an earlier leader may have sent.</summary>
    public RangeMap<bool> Possible { get; } = new();

    /// <summary>Whether the ledger must be written, even if no record has changed.</summary>
    public bool NeedsWrite { get; private set; }

    /// <summary>Returns whether the records must wait until the next write is committed.</summary>
    public bool Add(Acquisition acquisition, long uptime)
    {
        long period = uptime / PeriodMs;
        if (period != _rate.Period)
            _rate = (period, 0, period == _rate.Period + 1 ? _rate.Records : 0);
        long ahead = Math.Min(Math.Max(_rate.Records, _rate.Before) / AheadDivisor, MaxAhead);
        _rate.Records += acquisition.Count;
        Possible.Remove(0, ledger.Start);
        if (_writing is { Commit: { IsCompletedSuccessfully: true, Result: true } } written)
            _committed = written.Sent;
        if (!Covers(ledger.Sent, acquisition, ahead / 2))
            Extend(acquisition, ahead);

        bool mustWait = _committed is null || !Covers(_committed, acquisition, 0);
        NeedsWrite |= mustWait;
        return mustWait;
    }

    /// <summary>Call it when a write takes the ledger's changes.</summary>
    public void Writing(Task<bool> commit)
    {
        NeedsWrite = false;

        // A transfer lists all records that were sent. Another write must void it before any more are.
        if (ledger.Transfer is not null)
            (_committed, _writing) = (null, null);
        else if (_writing?.Sent != ledger.Sent)
            _writing = (ledger.Sent, commit);
    }

    private static bool Covers(RangeMap<bool> sent, Acquisition acquisition, long ahead) =>
        acquisition.Ranges.TrueForAll(range =>
            sent.TryFind(range.First, out var run) && run.First == range.First && run.End > range.Last + ahead);

    private void Extend(Acquisition acquisition, long ahead)
    {
        RangeMap<bool> sent = ledger.Sent.Clone();
        foreach (AcquiredRange range in acquisition.Ranges)
            sent.Set(range.First, range.Last + 1 + ahead, true);
        sent.Remove(0, ledger.Start);

        // Every write repeats these runs, so the closest ones are joined.
        for (long gap = 1; sent.Count > MaxRuns; gap *= 2)
        {
            foreach (OffsetRun<bool> run in sent)
            {
                if (sent.TryFind(run.End, out OffsetRun<bool> next) && next.First - run.End <= gap)
                    sent.Set(run.End, next.First, true);
            }
        }

        (ledger.Sent, NeedsWrite) = (sent, true);
    }
}
