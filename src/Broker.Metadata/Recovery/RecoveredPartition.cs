using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>How one partition's Raft group restarts.</summary>
/// <param name="Sources">The survivors with the most recent log. Each appends the new configuration.</param>
/// <param name="Voters">The new configuration. A voter that is no source abstains until it has caught up.</param>
/// <param name="Term">The term of the configuration entry.</param>
/// <param name="IsLost">No survivor has a replica, so the partition restarts empty.</param>
internal sealed record RecoveredPartition(
    ImmutableArray<BrokerId> Sources, ImmutableArray<BrokerId> Voters, Term Term, bool IsLost)
{
    /// <summary>The offsets that the sources skip after the configuration. Null if no record can be lost.</summary>
    public OffsetGap? Gap { get; init; }
}
