using Broker.Server.Queues.State;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// The state of each record of a topic NAME.dlq, as the ledger of the share group NAME.dlq stores it. A finished
/// record is handled, and a parked one is never delivered to that group. Not thread-safe.
/// </summary>
internal static class LetterLedger
{
    /// <summary>Waiting for a redrive: the group has failed it or started after it, or a redrive claims it.</summary>
    public static RecordState GivenUp => new(RecordStatus.Parked, 0);

    /// <summary>The position of the redrive group is after it. If an operator resets that, it waits again.</summary>
    public static RecordState Redriven => new(RecordStatus.Parked, 1);

    /// <summary>
    /// Redriven on its own, before the position of the redrive group has passed it. A watcher's ledger also has the
    /// letters that were purged before it began in this state.
    /// </summary>
    public static RecordState RedrivenAhead => new(RecordStatus.Parked, 2);

    /// <summary>
    /// The ledger after the group's first fetch, a reset or a deletion. Redriven records stay redriven, and handled
    /// ones stay handled unless the group receives them again.
    /// </summary>
    /// <param name="start">The first offset to deliver; null for a deletion.</param>
    public static ShareLedger? Restart(ShareLedger? old, long logStart, long? start)
    {
        long first = start ?? logStart;

        // A group that begins after the oldest letter only watches.
        bool watches = first > logStart && old is not { TakesDeadLetters: true, IsProvisional: false };

        // A first fetch keeps what purges and running redrives have done.
        bool keepsAll = old is { IsProvisional: true } && start is not null;
        var ledger = new ShareLedger(Math.Min(first, logStart))
        {
            TakesDeadLetters = !watches,
            IsProvisional = start is null,
        };
        old ??= new(logStart);
        foreach ((long from, long end, RecordState state) in RunsOf(old, logStart, long.MaxValue))
        {
            bool isHandled = state == RecordState.Finished && old.TakesDeadLetters;
            if (state == RedrivenAhead || (isHandled && watches))
                ledger.Set(from, end, RedrivenAhead);
            else if (!watches && (state == Redriven || (keepsAll && (isHandled || state == GivenUp))))
                ledger.Set(from, end, state);
            else
                ledger.Set(from, Math.Min(end, first), isHandled || watches ? RecordState.Finished : GivenUp);
        }

        return start is null && ledger.Parked == 0 ? null : ledger;
    }

    /// <summary>All runs of a range, including the finished ones. The ledger may change during the iteration.</summary>
    public static IEnumerable<OffsetRun<RecordState>> RunsOf(ShareLedger ledger, long first, long end)
    {
        foreach (OffsetRun<RecordState> run in ledger.Unfinished(first, end))
        {
            if (first < run.First)
                yield return new(first, run.First, RecordState.Finished);
            yield return run;
            first = run.End;
        }

        if (first < end)
            yield return new(first, end, RecordState.Finished);
    }

    /// <summary>For a topic that has become a queue, in which a parked record would hold back deletion.</summary>
    public static void Unpark(ShareLedger ledger)
    {
        foreach (OffsetRun<RecordState> run in ledger.Unfinished(0, long.MaxValue))
        {
            if (run.Value.Status == RecordStatus.Parked)
                ledger.Set(run.First, run.End, run.Value == GivenUp ? default : RecordState.Finished);
        }
    }
}
