using Broker.Server.Queues.State;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// The state of each record of a topic NAME.dlq, as the ledger of the share group NAME.dlq stores it. A finished
/// record is handled, and a parked one is never delivered to that group. Not thread-safe.
/// </summary>
internal static class LetterLedger
{
    private const RecordStatus Parked = (RecordStatus)6;

    /// <summary>Waiting for a redrive: the group has rejected it, used up its deliveries or started after it.</summary>
    public static RecordState GivenUp => new(Parked, 0);

    /// <summary>The position of the redrive group is after it. If an operator resets that, it waits again.</summary>
    public static RecordState Redriven => new(Parked, 1);

    /// <summary>Redriven on its own, before the position of the redrive group has passed it.</summary>
    public static RecordState RedrivenAhead => new(Parked, 2);

    /// <summary>Whether a redrive that reaches a record in this state leaves it out.</summary>
    public static bool IsSettled(RecordState state) => state == RecordState.Finished || state == RedrivenAhead;

    /// <summary>
    /// The ledger after the group's first fetch, a reset or a deletion. Redriven records stay redriven, and handled
    /// ones stay handled unless the group receives them again.
    /// </summary>
    /// <param name="start">The first offset to deliver; null for a deletion.</param>
    public static ShareLedger? Restart(ShareLedger? old, long logStart, long? start)
    {
        long first = start ?? logStart;
        var ledger = new ShareLedger(Math.Min(first, logStart))
        {
            TakesDeadLetters = true,
            IsProvisional = start is null,
        };
        if (old is not { TakesDeadLetters: true })
        {
            ledger.Set(logStart, first, GivenUp);
            return start is null ? null : ledger;
        }

        bool hasRedriven = false;
        long end = logStart;
        foreach (OffsetRun<RecordState> run in old.Unfinished(logStart, long.MaxValue))
        {
            ledger.Set(end, Math.Min(run.First, first), RecordState.Finished);
            end = run.End;
            if (run.Value == Redriven || run.Value == RedrivenAhead)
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

    /// <summary>
    /// Converts a ledger from below feature level 11 that has no holds, and whose finished records may have been
    /// discarded or skipped. They wait for a redrive, as they did before.
    /// </summary>
    public static ShareLedger Adopt(ShareLedger old, long logStart)
    {
        var ledger = new ShareLedger(logStart)
        {
            TakesDeadLetters = true,
            IsProvisional = old.IsProvisional,
            ConfigIndex = old.ConfigIndex,
            Sent = old.Sent,
        };
        long end = logStart;
        foreach (OffsetRun<RecordState> run in old.Unfinished(logStart, long.MaxValue))
        {
            ledger.Set(end, run.First, GivenUp);
            end = run.End;
            if (run.Value != default)
                ledger.Set(run.First, run.End, run.Value);
        }

        return ledger;
    }
}
