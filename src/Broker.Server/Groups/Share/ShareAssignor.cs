namespace Broker.Server.Groups.Share;

/// <summary>
/// Assigns one topic's partitions to its subscribers. Every partition gets members / partitions subscribers, rounded
/// up, and the subscribers' partition counts differ by at most one. Previous assignments are preferred.
/// </summary>
internal static class ShareAssignor
{
    public const string Name = "simple";

    /// <param name="previous">The partitions of each subscriber so far.</param>
    public static IReadOnlyList<(int Member, int Partition)> Assign(int partitions, IReadOnlyList<int[]> previous)
    {
        int members = previous.Count;
        ILookup<int, int> holders = previous
            .SelectMany((held, member) => held.Select(partition => (partition, member)))
            .ToLookup(pair => pair.partition, pair => pair.member);
        if (members <= partitions)
            return [.. Spread(partitions, members, index => holders[index]).Select((member, index) => (member, index))];

        int[] first = Spread(members, partitions, member => previous[member].Where(index => index < partitions));
        List<(int Member, int Partition)> pairs = [.. first.Index()];

        // A partition with one member fewer than the others would fall behind, so it borrows one.
        HashSet<int> borrowed = [];
        for (int partition = 0; partition < partitions; partition++)
        {
            if (first.AsSpan().Count(partition) * partitions >= members)
                continue;
            int extra = holders[partition].Concat(Enumerable.Range(0, members))
                .First(member => first[member] != partition && !borrowed.Contains(member));
            borrowed.Add(extra);
            pairs.Add((extra, partition));
        }

        return pairs;
    }

    /// <returns>The bin of each item. The bins' sizes differ by at most one.</returns>
    private static int[] Spread(int items, int bins, Func<int, IEnumerable<int>> preferred)
    {
        (int quota, int remainder) = Math.DivRem(items, bins);
        int[] sizes = new int[bins];
        int[] placed = [.. Enumerable.Range(0, items).Select(item => preferred(item).FirstOrDefault(TryAdd, -1))];
        for (int item = 0, bin = 0; item < items; item++)
        {
            if (placed[item] >= 0)
                continue;
            while (!TryAdd(bin))
                bin++;
            placed[item] = bin;
        }

        return placed;

        bool TryAdd(int target)
        {
            if (sizes[target] >= quota + Math.Sign(remainder))
                return false;
            if (++sizes[target] > quota)
                remainder--;
            return true;
        }
    }
}
