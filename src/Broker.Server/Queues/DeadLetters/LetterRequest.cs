namespace Broker.Server.Queues.DeadLetters;

/// <summary>Reads or changes the state of dead letters, on the leader of their partition.</summary>
internal sealed record LetterRequest(LetterAction Action, LetterRange[] Ranges);

/// <summary>The numbers are sent to other brokers.</summary>
internal enum LetterAction
{
    /// <summary>Reports <see cref="LetterReport.Unsettled"/>.</summary>
    Count = 0,

    /// <summary>Reports <see cref="LetterReport.Settled"/>.</summary>
    List = 1,

    /// <summary>Withdraws records from the topic's own group for a redrive, and reports the settled ones.</summary>
    Claim = 2,

    /// <summary>Marks the records that a committed redrive has passed, except handled ones.</summary>
    Pass = 3,

    /// <summary>Marks records that were redriven ahead of the redrive group's position, except handled ones.</summary>
    MarkAhead = 4,
}

/// <param name="End">Exclusive.</param>
internal readonly record struct LetterRange(long First, long End)
{
    public bool Contains(long offset) => First <= offset && offset < End;
}

/// <summary>A record is settled if it is handled, or was redriven on its own. A redrive leaves it out.</summary>
/// <param name="Unsettled">The number of other offsets that are in the ranges and in the log.</param>
/// <param name="IsHeld">A claim changed nothing, because an open transaction has acknowledged a record.</param>
internal sealed record LetterReport(long Unsettled, LetterRange[] Settled, bool IsHeld = false)
{
    public bool IsSettled(long offset) => Array.Exists(Settled, range => range.Contains(offset));
}
