using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The partitions of each broker, and of each pair of brokers. Its size depends only on the number of brokers.
/// Immutable.
/// </summary>
internal sealed class PlacementCounts
{
    internal static readonly PlacementCounts Empty = new(ImmutableDictionary<Pair, Counts>.Empty);

    private PlacementCounts(ImmutableDictionary<Pair, Counts> pairs) => Pairs = pairs;

    /// <summary>A broker's pair with itself counts all of its replicas. For sums only: the order is a hash's.</summary>
    internal ImmutableDictionary<Pair, Counts> Pairs { get; }

    public int ReplicasOn(BrokerId broker) => Pairs.GetValueOrDefault(new Pair(broker, broker)).Shared;

    /// <param name="sign">1 to add the partitions, or -1 to remove them.</param>
    internal PlacementCounts Add(IEnumerable<PartitionImage> partitions, int sign)
    {
        Dictionary<Pair, Counts> changed = [];
        foreach (ImmutableArray<BrokerId> replicas in partitions.Select(partition => partition.Replicas))
        {
            for (int own = 0; own < replicas.Length; own++)
            {
                for (int other = 0; other < replicas.Length; other++)
                    Count(new Pair(replicas[own], replicas[other]), isFirst: own == 0, isSecond: other == 1);
            }
        }

        return new(Pairs.SetItems(changed).RemoveRange(
            changed.Where(each => each.Value.Shared == 0).Select(each => each.Key)));

        void Count(Pair pair, bool isFirst, bool isSecond)
        {
            ref Counts counts = ref CollectionsMarshal.GetValueRefOrAddDefault(changed, pair, out bool exists);
            (int shared, int led, int seconded) = exists ? counts : Pairs.GetValueOrDefault(pair);
            counts = new(shared + sign, led + (isFirst ? sign : 0), seconded + (isFirst && isSecond ? sign : 0));
        }
    }

    internal readonly record struct Pair(BrokerId Broker, BrokerId Other);

    /// <param name="Shared">The partitions with replicas on both.</param>
    /// <param name="Led">Those of them whose first replica is on <see cref="Pair.Broker"/>.</param>
    /// <param name="Seconded">Those of the latter whose second replica is on <see cref="Pair.Other"/>.</param>
    internal readonly record struct Counts(int Shared, int Led, int Seconded);
}
