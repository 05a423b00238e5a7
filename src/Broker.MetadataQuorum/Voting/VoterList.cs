using System.Collections.Immutable;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// The voter set as of a log index, which is its version. Only committed configurations are represented, so the higher
/// version is authoritative, whichever broker reports it.
/// </summary>
internal sealed record VoterList(long Version, ImmutableSortedSet<BrokerId> Voters)
{
    /// <summary>Known from the configuration file only.</summary>
    public const long Configured = -1;

    public override string ToString() => string.Join(", ", Voters);
}
