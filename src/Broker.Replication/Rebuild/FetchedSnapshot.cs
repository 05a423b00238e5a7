using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The result of a snapshot request.</summary>
/// <param name="Base">The snapshot, or null if the request failed.</param>
/// <param name="IsWhole">Whether all of its compacted segments, if any, have been fetched too.</param>
internal readonly record struct FetchedSnapshot(LogBase? Base, BrokerId From, bool IsWhole);
