using Broker.Model;

namespace Broker.Replication;

/// <summary>The result of a request to delete records.</summary>
/// <param name="LogStart">On success, the new log start offset, at or after the requested offset.</param>
public readonly record struct DeletionAnswer(DeletionOutcome Outcome, Offset LogStart)
{
    internal static DeletionAnswer Failed(DeletionOutcome outcome) => new(outcome, new Offset(-1));
}
