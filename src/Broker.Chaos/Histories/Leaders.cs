using System.Collections.Immutable;

namespace Broker.Chaos.Histories;

/// <summary>The broker that leads each of some keys.</summary>
internal sealed record Leaders(ImmutableSortedDictionary<int, int> ByKey) : OperationValue;
