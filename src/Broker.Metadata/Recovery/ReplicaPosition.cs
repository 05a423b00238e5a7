using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>The last entry of a replica's log, and the highest term that the replica has seen.</summary>
internal readonly record struct ReplicaPosition(Term LastTerm, LogIndex LastIndex, Term CurrentTerm)
{
    /// <summary>Orders logs as a Raft election does: greater is more recent.</summary>
    public (int Term, long Index) End => (LastTerm.Value, LastIndex.Value);

    /// <summary>The offset after the last entry. Null without a log, and in an inventory of release 1.4.0.</summary>
    public Offset? NextOffset { get; init; }

    /// <summary>The replica has taken part in its group, and has lost no entry that it acknowledged.</summary>
    public bool IsIntact { get; init; }

    /// <summary>The group has readmitted the replica since its broker's disk was replaced.</summary>
    public bool IsTakenIn { get; init; }

    /// <summary>Of the last configuration in an intact log. Default if the group has never changed them.</summary>
    public ImmutableArray<BrokerId> Voters { get; init; }
}
