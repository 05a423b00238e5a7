using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The result of a snapshot request.</summary>
/// <param name="Base">The snapshot, or null if the request failed.</param>
/// <param name="IsWhole">Whether it is on disk with all of its compacted segments, and ready to be installed.</param>
/// <param name="Shortage">Set if it failed for lack of disk space.</param>
internal readonly record struct FetchedSnapshot(
    LogBase? Base, BrokerId From, bool IsWhole, SnapshotShortage? Shortage = null);

/// <param name="Bytes">The size of the snapshot that did not fit.</param>
/// <param name="WantedRoom">The <see cref="PartitionLog.MeasureRoomForStaging"/> that is worth another attempt.</param>
internal sealed record SnapshotShortage(long Bytes, long WantedRoom);
