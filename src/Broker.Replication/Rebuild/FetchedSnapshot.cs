using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The result of a snapshot request.</summary>
/// <param name="Base">The snapshot, or null if the request failed.</param>
/// <param name="IsWhole">Whether it is on disk with all of its compacted segments, and ready to be installed.</param>
/// <param name="IsDiskFull">Whether it failed for lack of disk space.</param>
internal readonly record struct FetchedSnapshot(LogBase? Base, BrokerId From, bool IsWhole, bool IsDiskFull = false);
