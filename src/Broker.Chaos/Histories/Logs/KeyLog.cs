using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Histories.Logs;

/// <summary>
/// One key's log as far as clients were told of it. Offsets that nobody spoke of may be markers of transactions,
/// records of aborted ones, or sends whose fate is not known.
/// </summary>
internal sealed class KeyLog
{
    private readonly EntryTable _table;
    private readonly int _count;

    /// <summary>By offset: the id of an entry for its first place, or the complement of a duplicate's index.</summary>
    private readonly PackedLongs _places = new();
    private int _lastFound;

    internal KeyLog(int key, EntryTable table)
    {
        Key = key;
        _table = table;
        int[] places =
        [
            .. Entries.Where(entry => entry.IsPlaced).Select(entry => entry.Id),
            .. Enumerable.Range(0, table.Duplicates.Count).Select(duplicate => ~duplicate),
        ];
        long[] offsets = Array.ConvertAll(places, OffsetOf);
        Array.Sort(offsets, places);
        for (int start = 0, end = 1; start < places.Length; end++)
        {
            if (end < places.Length && offsets[end] == offsets[start])
                continue;
            if (end - start > 1)
                places.AsSpan(start..end).Sort((a, b) => PlaceOf(a).Entry.Value.CompareTo(PlaceOf(b).Entry.Value));
            start = end;
        }

        foreach (int place in places)
            _places[_count++] = place;
    }

    public int Key { get; }

    /// <summary>By offset. Two entries at one offset, or one at two, are anomalies.</summary>
    public PlaceRange Places => new(this, 0, _count);

    /// <summary>Everything that was sent to the key or polled from it.</summary>
    public IEnumerable<Entry> Entries => Enumerable.Range(0, _table.Values.Count).Select(EntryAt);

    /// <summary>The highest offset at which something is known to stand, or <see cref="Entry.Nowhere"/>.</summary>
    public long LastOffset => _count == 0 ? Entry.Nowhere : OffsetAt(_count - 1);

    public Entry? Find(long value) => _table.Values.IdOf(value) is >= 0 and var id ? EntryAt(id) : null;

    public Entry EntryAt(int id) => new(_table, id);

    /// <summary>What is known to stand between two offsets.</summary>
    public PlaceRange Between(long after, long before)
    {
        // By far most readers go from one offset to the next.
        if (before - after <= 1)
        {
            return default;
        }

        int first = IndexOf(after + 1);
        return first == _count || OffsetAt(first) >= before ? default : new(this, first, IndexOf(before) - first);
    }

    /// <summary>The index in <see cref="Places"/> of the first place at an offset or after it.</summary>
    public int IndexOf(long offset)
    {
        // The result is usually close to the last one, so the range to search grows from there.
        int low = _lastFound;
        int high = low;
        for (int step = 1; low > 0 && OffsetAt(low - 1) >= offset; step *= 2)
            (low, high) = (Math.Max(0, low - step), low - 1);
        for (int step = 1; high < _count && OffsetAt(high) < offset; step *= 2)
            (low, high) = (high + 1, Math.Min(_count, high + step));
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = OffsetAt(middle) < offset ? (middle + 1, high) : (low, middle);
        }

        return _lastFound = low;
    }

    public long OffsetAt(int index) => OffsetOf((int)_places[index]);

    internal Place PlaceAt(int index) => PlaceOf((int)_places[index]);

    private long OffsetOf(int place) => place >= 0 ? _table.Offsets[place] : _table.Duplicates[~place].Offset;

    private Place PlaceOf(int place)
    {
        if (place >= 0)
            return EntryAt(place).FirstPlace!.Value;

        (long offset, int entry, int teller, _) = _table.Duplicates[~place];
        return new Place(offset, EntryAt(entry), teller);
    }
}
