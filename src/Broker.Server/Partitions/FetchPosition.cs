using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>A client's fetch position.</summary>
/// <param name="CurrentEpoch">The leader epoch that the client knows; -1 skips the check.</param>
/// <param name="LastFetchedEpoch">The epoch of the client's last record; -1 skips the check.</param>
/// <param name="ReadCommitted">Stop at the first open transaction.</param>
internal readonly record struct FetchPosition(
    Offset Offset, Term CurrentEpoch, Term LastFetchedEpoch, bool ReadCommitted)
{
    /// <summary>The client is in this broker's rack, so a follower may serve it (KIP-392).</summary>
    public bool IsNear { get; init; }

    /// <summary>The client does not support leader hints (KIP-951), so a former leader may keep serving it.</summary>
    public bool Stays { get; init; }
}
