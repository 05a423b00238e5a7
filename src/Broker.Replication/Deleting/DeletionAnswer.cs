using Broker.Model;

namespace Broker.Replication;

/// <summary>The result of a request to delete records.</summary>
/// <param name="LogStart">On success, the new log start offset, at or after the requested offset.</param>
internal readonly record struct DeletionAnswer(DeletionOutcome Outcome, Offset LogStart)
{
    /// <summary>The number of offsets by which this request moved the log start. Equality ignores it.</summary>
    public long Deleted { get; init; }

    public bool Equals(DeletionAnswer other) => Outcome == other.Outcome && LogStart == other.LogStart;

    public override int GetHashCode() => LogStart.GetHashCode();

    internal static DeletionAnswer Failed(DeletionOutcome outcome) => new(outcome, new Offset(-1));
}
