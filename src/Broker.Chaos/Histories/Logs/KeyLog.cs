using System.Collections.Immutable;

namespace Broker.Chaos.Histories.Logs;

/// <summary>
/// One key's log as far as clients were told of it. Offsets that nobody spoke of may be markers of transactions,
/// records of aborted ones, or sends whose fate is not known.
/// </summary>
internal sealed class KeyLog
{
    private readonly IReadOnlyDictionary<long, Entry> _byValue;

    internal KeyLog(int key, IReadOnlyDictionary<long, Entry> byValue)
    {
        Key = key;
        _byValue = byValue;
        Places =
        [
            .. byValue.Values.SelectMany(entry => entry.Places)
                .OrderBy(place => place.Offset)
                .ThenBy(place => place.Entry.Value),
        ];
    }

    public int Key { get; }

    /// <summary>By offset. Two entries at one offset, or one at two, are anomalies.</summary>
    public ImmutableArray<Place> Places { get; }

    /// <summary>Everything that was sent to the key or polled from it, in no order.</summary>
    public IEnumerable<Entry> Entries => _byValue.Values;

    /// <summary>The highest offset at which something is known to stand, or <see cref="Entry.Nowhere"/>.</summary>
    public long LastOffset => Places.IsEmpty ? Entry.Nowhere : Places[^1].Offset;

    public Entry? Find(long value) => _byValue.GetValueOrDefault(value);

    /// <summary>What is known to stand between two offsets.</summary>
    public ReadOnlySpan<Place> Between(long after, long before)
    {
        // By far most readers go from one offset to the next.
        if (before - after <= 1)
        {
            return [];
        }

        int first = IndexOf(after + 1);
        return Places.AsSpan()[first..Math.Max(first, IndexOf(before))];
    }

    /// <summary>The first place at an offset or after it.</summary>
    private int IndexOf(long offset)
    {
        int low = 0;
        for (int high = Places.Length; low < high;)
        {
            int middle = (low + high) / 2;
            (low, high) = Places[middle].Offset < offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
