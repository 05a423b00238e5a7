using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>A request to add partitions to a topic.</summary>
/// <param name="Total">The partition count afterwards.</param>
/// <param name="Assignments">
/// The replicas of each new partition, preferred leader first; empty for automatic placement.
/// </param>
public sealed record PartitionsWish(string Topic, int Total, ImmutableArray<ImmutableArray<BrokerId>> Assignments);
