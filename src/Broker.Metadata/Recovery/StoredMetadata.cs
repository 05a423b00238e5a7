using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>The state of a metadata log, with every readable entry applied whether or not it was committed.</summary>
/// <param name="Image">The resulting image.</param>
/// <param name="LastTerm">The term of the last entry.</param>
/// <param name="Voters">The metadata voters; empty if unknown.</param>
public sealed record StoredMetadata(ClusterImage Image, long LastTerm, ImmutableArray<BrokerId> Voters)
{
    public static readonly StoredMetadata None = new(ClusterImage.Empty, 0, []);

    /// <summary>Orders logs as a Raft election does: greater is more recent.</summary>
    public (long Term, long Index) Position => (LastTerm, Image.Index);
}
