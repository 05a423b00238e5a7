using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>The state of a metadata log, with every readable entry applied whether or not it was committed.</summary>
/// <param name="Image">The resulting image.</param>
/// <param name="LastTerm">The term of the last entry.</param>
/// <param name="Voters">The metadata voters; empty if unknown.</param>
internal sealed record StoredMetadata(ClusterImage Image, long LastTerm, ImmutableArray<BrokerId> Voters)
{
    public static readonly StoredMetadata None = new(ClusterImage.Empty, 0, []);

    /// <summary>Orders logs as a Raft election does: greater is more recent.</summary>
    public (long Term, long Index) Position => (LastTerm, Image.Index);

    /// <summary>The entries up to this index are known to be committed.</summary>
    internal long CommitIndex { get; init; }

    /// <summary>The <see cref="ImageHash"/> after each later entry that has records.</summary>
    internal ImmutableArray<(long Index, ulong Hash)> Tail { get; init; } = [];

    /// <summary>
    /// Whether the log has every change of a committed image. Its length does not show that, because a later leader
    /// may have overwritten its tail on the other voters.
    /// </summary>
    internal bool Includes(ClusterImage committed) => Image.ClusterId == committed.ClusterId
        ? committed.Index <= CommitIndex || Tail.Contains((committed.Index, ImageHash.Of(committed)))
        : Image.ClusterId.Supersedes(committed.ClusterId);
}
