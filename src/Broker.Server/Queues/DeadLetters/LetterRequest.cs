using System.Text.Json.Serialization;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>Reads or changes the state of dead letters, on the leader of their partition.</summary>
/// <param name="Holder">Identifies the redrive, in the actions that <see cref="LetterLeases"/> serves.</param>
internal sealed record LetterRequest(
    LetterAction Action,
    LetterRange[] Ranges,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] Guid Holder = default);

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

    /// <summary>Keeps all other redrives from leasing any part of one range.</summary>
    Lease = 5,

    /// <summary>A lease for the steps of whole redrives. They can share it, because they fence each other.</summary>
    SharedLease = 6,

    /// <summary>Ends a lease of either kind.</summary>
    Release = 7,
}

/// <param name="End">Exclusive.</param>
internal readonly record struct LetterRange(long First, long End)
{
    /// <summary>Not public, so that it is not sent to other brokers.</summary>
    internal long Length => Math.Max(0, End - First);

    public bool Contains(long offset) => First <= offset && offset < End;
}

/// <summary>A record is settled if it is handled, or was redriven on its own. A redrive leaves it out.</summary>
/// <param name="Unsettled">For a count: the other records that are in the ranges and in the log.</param>
/// <param name="IsHeld">
/// Nothing changed: a claim met a record that an open transaction has acknowledged, or a lease met another one.
/// </param>
internal sealed record LetterReport(long Unsettled, LetterRange[] Settled, bool IsHeld = false)
{
    public bool IsSettled(long offset) => Array.Exists(Settled, range => range.Contains(offset));
}
