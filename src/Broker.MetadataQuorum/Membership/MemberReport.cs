using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>A broker's own report of its status in the metadata quorum.</summary>
/// <param name="Votes">Whether it is a voter and has its log.</param>
/// <param name="LogEnd">The last entry in its log, or in its image where it has no log.</param>
/// <param name="Incarnation">The incarnation with which it registers.</param>
/// <param name="Leadership">The leader that it knows.</param>
/// <param name="Roll">The newest voter set that it knows.</param>
internal sealed record MemberReport(
    bool Votes, long LogEnd, Incarnation Incarnation, MetadataLeadership Leadership, VoterList Roll)
{
    /// <summary>The term in its log, which can be higher than that of the last leader.</summary>
    public long Term { get; init; } = Leadership.Term;

    /// <summary>Its disk is hung, slow or full.</summary>
    public bool IsImpaired { get; init; }

    /// <summary>The voters that it has a direct link to. Null in an observer's own report.</summary>
    public ImmutableSortedSet<BrokerId>? Reached { get; init; }

    public bool Reaches(BrokerId voter) => Reached?.Contains(voter) ?? true;
}
