using Broker.Model;

namespace Broker.Metadata;

/// <summary>The last entry of a replica's log, and the highest term that the replica has seen.</summary>
internal readonly record struct ReplicaPosition(Term LastTerm, LogIndex LastIndex, Term CurrentTerm)
{
    /// <summary>Orders logs as a Raft election does: greater is more recent.</summary>
    public (int Term, long Index) End => (LastTerm.Value, LastIndex.Value);
}
