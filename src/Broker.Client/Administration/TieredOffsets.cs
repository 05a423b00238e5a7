using Broker.Model;

namespace Broker.Client.Administration;

/// <summary>Where a partition's local and remote parts meet. The two parts usually overlap.</summary>
/// <param name="EarliestLocal">The first offset on the leader's disk.</param>
/// <param name="LatestTiered">The last offset in remote storage, or null if there is none.</param>
/// <param name="EarliestPendingUpload">The next offset to upload, or null if the topic is not tiered.</param>
public sealed record TieredOffsets(Offset EarliestLocal, Offset? LatestTiered, Offset? EarliestPendingUpload);
