using System.Collections.Immutable;

namespace Broker.Chaos.Histories;

/// <summary>
/// What one poll brought: for each key records in the order in which they came. Empty in an invocation. A member of a
/// group may get partitions or lose them between two polls, never within one.
/// </summary>
internal sealed record Poll(ImmutableSortedDictionary<int, ImmutableArray<PlacedValue>> ByKey) : Step
{
    public static Poll Empty { get; } = new(ImmutableSortedDictionary<int, ImmutableArray<PlacedValue>>.Empty);
}
