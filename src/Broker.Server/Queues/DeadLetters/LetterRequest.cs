namespace Broker.Server.Queues.DeadLetters;

/// <summary>Reads or changes the state of dead letters, on the leader of their partition.</summary>
/// <param name="Ranges">In ascending order.</param>
internal sealed record LetterRequest(LetterAction Action, LetterRange[] Ranges);

/// <summary>The numbers are sent to other brokers.</summary>
internal enum LetterAction
{
    /// <summary>Reports <see cref="LetterReport.Waiting"/>.</summary>
    Count = 0,

    /// <summary>Reports <see cref="LetterReport.Settled"/>.</summary>
    List = 1,

    /// <summary>Marks records for a redrive that is about to commit: all of them, or none on a conflict.</summary>
    Claim = 2,

    /// <summary>Marks the records that a committed redrive has passed, except handled ones.</summary>
    Pass = 3,

    /// <summary>Marks records that were redriven ahead of the redrive group's position, except handled ones.</summary>
    MarkAhead = 4,
}

/// <param name="End">Exclusive.</param>
internal readonly record struct LetterRange(long First, long End);

/// <param name="Waiting">The offsets in the ranges and in the log that a redrive would examine.</param>
/// <param name="Settled">The parts of the ranges that a redrive leaves out.</param>
/// <param name="HasConflict">A claimed record is settled by now, or acknowledged in an open transaction.</param>
internal sealed record LetterReport(long Waiting = 0, LetterRange[]? Settled = null, bool HasConflict = false);
