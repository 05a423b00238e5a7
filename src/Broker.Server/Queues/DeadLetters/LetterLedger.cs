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

    /// <summary>Redriven on its own, before the position of the redrive group has passed it.</summary>
    public static RecordState RedrivenAhead => new(RecordStatus.Parked, 2);

    /// <summary>
    /// The ledger after the group's first fetch, a reset or a deletion. Redriven records stay redriven, and handled
    /// ones stay handled unless the group receives them again.
    /// </summary>
    /// <param name="start">The first offset to deliver; null for a deletion.</param>
    public static ShareLedger? Restart(ShareLedger? old, long logStart, long? start)
    {
        long first = start ?? logStart;

        // A group that begins after the oldest letter only watches, as in release 1.1.0. So does one from 1.0.0.
        if (first > logStart && old is not { TakesDeadLetters: true, IsProvisional: false })
            return new ShareLedger(first);

        var ledger = new ShareLedger(Math.Min(first, logStart))
        {
            TakesDeadLetters = true,
            IsProvisional = start is null,
        };
        if (old is not { TakesDeadLetters: true })
            return start is null ? null : ledger;

        bool hasRedriven = false;
        long end = logStart;
        foreach (OffsetRun<RecordState> run in old.Unfinished(logStart, long.MaxValue))
        {
            ledger.Set(end, Math.Min(run.First, first), RecordState.Finished);
            end = run.End;

            // A first fetch keeps the claims of a running redrive.
            if (run.Value == Redriven || run.Value == RedrivenAhead
                || (run.Value == GivenUp && old.IsProvisional && start is not null))
            {
                ledger.Set(run.First, run.End, run.Value);
                hasRedriven = true;
            }
            else
            {
                ledger.Set(run.First, Math.Min(run.End, first), GivenUp);
            }
        }

        return start is null && !hasRedriven ? null : ledger;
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
