using System.Collections.Immutable;

namespace Broker.Chaos.Histories;

/// <summary>An offset for each of some keys.</summary>
internal sealed record Offsets(ImmutableSortedDictionary<int, long> ByKey) : OperationValue;
