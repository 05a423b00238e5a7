using static Broker.Server.Queues.State.OffsetBitmap;

namespace Broker.Server.Queues.State;

/// <summary>
/// A set of offsets that takes at most 1.5 bits for each offset that it spans, however its members alternate with
/// others. Full pages are stored as runs, and partial ones as bitmaps. Not thread-safe.
/// </summary>
internal sealed class OffsetSet
{
    /// <summary>The size of a bitmap in the units of <see cref="ShareBudget"/>.</summary>
    private const int EntriesPerBitmap = 4;

    /// <summary>A run that reaches this offset is endless.</summary>
    private const long Limit = long.MaxValue / Size * Size;

    // By page number. No bitmap is empty or full.
    private readonly RangeMap<Page> _pages = new();
    private int _bitmaps;
    private long _bits;
    private int _bitRuns;

    /// <summary>The number of runs. One that crosses the edge of a bitmap counts on both sides.</summary>
    public int Count => _pages.Count - _bitmaps + _bitRuns;

    /// <summary>The number of offsets.</summary>
    public long Length => ((_pages.Length - _bitmaps) * Size) + _bits;

    /// <summary>The offset after the last one, or 0. It visits every page.</summary>
    public long End
    {
        get
        {
            long from = 0, end = 0;
            foreach (OffsetRun<Page> part in _pages)
                from = part.First * Size;
            foreach (OffsetRun<bool> run in Within(from, long.MaxValue))
                end = run.End;
            return end;
        }
    }

    /// <summary>The size in the units of <see cref="ShareBudget"/>.</summary>
    public int Entries => _pages.Count + ((EntriesPerBitmap - 1) * _bitmaps);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static OffsetSet Read(BinaryReader reader)
    {
        var set = new OffsetSet();
        long end = 0;
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            long first = end + reader.Read7BitEncodedInt64(), fullPages = reader.Read7BitEncodedInt64();
            end = first + Math.Max(1, fullPages);
            set.Put(first, end, fullPages == 0 ? OffsetBitmap.Read(reader) : null);
        }

        return set;
    }

    /// <summary>
    /// Writes the number of parts, and for each its distance from the previous one and its length, in pages. A length
    /// of 0 stands for one bitmap, whose little-endian words follow.
    /// </summary>
    public void Write(BinaryWriter writer)
    {
        writer.Write7BitEncodedInt(_pages.Count);
        long end = 0;
        foreach (OffsetRun<Page> part in _pages)
        {
            writer.Write7BitEncodedInt64(part.First - end);
            writer.Write7BitEncodedInt64(part.Value.Bits is null ? part.Length : 0);
            part.Value.Bits?.Write(writer);
            end = part.End;
        }
    }

    /// <summary>Finds the first run at or after an offset, clipped to start no earlier.</summary>
    public bool TryFind(long from, out OffsetRun<bool> run)
    {
        for (from = Math.Max(0, from); _pages.TryFind(from / Size, out OffsetRun<Page> part); from = part.End * Size)
        {
            long first = Math.Max(from, part.First * Size);
            if (part.Value.Bits is { } bits)
                first = (part.First * Size) + bits.Find((int)(first % Size), true);
            if (first >= part.End * Size)
                continue;
            run = new(first, EndOfRun(first, part), true);
            return true;
        }

        run = default;
        return false;
    }

    /// <summary>The runs in a range, clipped to it. The set may change during the iteration.</summary>
    public Cursor Within(long first, long end) => new(this, first, end);

    public bool Contains(long offset) => _pages.TryFind(offset / Size, out OffsetRun<Page> part)
        && part.First == offset / Size && part.Value.Bits?.IsSet((int)(offset % Size)) != false;

    /// <summary>The number of offsets in a range. It visits the runs of the first and last page only.</summary>
    public long CountIn(long first, long end)
    {
        long count = 0;
        foreach (OffsetRun<Page> part in _pages.Within(first / Size, ((end - 1) / Size) + 1))
        {
            (long from, long to) = (Math.Max(first, part.First * Size), Math.Min(end, part.End * Size));
            if (part.Value.Bits is { } bits && to - from == Size)
            {
                count += bits.Length;
                continue;
            }

            foreach (OffsetRun<bool> run in Within(from, to))
                count += run.Length;
        }

        return count;
    }

    public void Add(long first, long end) => Fill(first, end, true);

    public void Add(OffsetSet other)
    {
        foreach (OffsetRun<bool> run in other.Within(0, long.MaxValue))
            Add(run.First, run.End);
    }

    public void Remove(long first, long end)
    {
        if (_pages.Count > 0)
            Fill(first, end, false);
    }

    public OffsetSet Clone()
    {
        var copy = new OffsetSet();
        foreach (OffsetRun<Page> part in _pages)
            copy.Put(part.First, part.End, part.Value.Bits?.Clone(inverts: false));
        return copy;
    }

    /// <summary>The offsets that are not in this set. Its last run is endless.</summary>
    public OffsetSet Complement()
    {
        (OffsetSet others, long end) = (new(), 0);
        foreach (OffsetRun<Page> part in _pages)
        {
            others.Put(end, part.First, null);
            if (part.Value.Bits is { } bits)
                others.Put(part.First, part.End, bits.Clone(inverts: true));
            end = part.End;
        }

        others.Put(end, Limit / Size, null);
        return others;
    }

    private long EndOfRun(long at, OffsetRun<Page> part)
    {
        while (true)
        {
            if (part.Value.Bits?.Find((int)(at % Size), false) is < Size and int bit)
                return (part.First * Size) + bit;
            at = part.End * Size;
            if (!_pages.TryFind(part.End, out part) || part.First * Size > at)
                return at == Limit ? long.MaxValue : at;
        }
    }

    private void Fill(long first, long end, bool value)
    {
        (first, end) = (Math.Max(0, first), Math.Min(end, Limit));
        while (first < end)
        {
            (long page, int bit) = (first / Size, (int)(first % Size));
            if (bit > 0 || end - first < Size)
            {
                FillPage(page, bit, (int)Math.Min(Size, end - (page * Size)), value);
                first = (page + 1) * Size;
                continue;
            }

            foreach (OffsetRun<Page> part in _pages.Within(page, end / Size))
                Tally(part.Value.Bits, -1);
            if (value)
                _pages.Set(page, end / Size, default);
            else
                _pages.Remove(page, end / Size);
            first = end / Size * Size;
        }
    }

    private void FillPage(long page, int first, int end, bool value)
    {
        bool exists = _pages.TryFind(page, out OffsetRun<Page> part) && part.First == page;
        if ((exists ? part.Value.Bits : null) is not { } bits)
        {
            if (exists == value)
                return;
            (bits = new OffsetBitmap()).Fill(0, exists ? Size : 0, true);
            Put(page, page + 1, bits);
        }

        Tally(bits, -1);
        bits.Fill(first, end, value);
        if (bits.Length == 0)
            _pages.Remove(page, page + 1);
        else if (bits.Length == Size)
            _pages.Set(page, page + 1, default);
        else
            Tally(bits, 1);
    }

    /// <summary>Sets pages that have no bitmap.</summary>
    private void Put(long first, long end, OffsetBitmap? bits)
    {
        _pages.Set(first, end, new Page(bits));
        Tally(bits, 1);
    }

    private void Tally(OffsetBitmap? bits, int sign)
    {
        if (bits is null)
            return;
        _bitmaps += sign;
        _bits += sign * bits.Length;
        _bitRuns += sign * bits.Runs;
    }

    public struct Cursor(OffsetSet set, long first, long end)
    {
        public OffsetRun<bool> Current { get; private set; } = new(first, first, true);

        public readonly Cursor GetEnumerator() => this;

        public bool MoveNext()
        {
            if (Current.End >= end || !set.TryFind(Current.End, out OffsetRun<bool> run) || run.First >= end)
                return false;
            Current = run with { End = Math.Min(run.End, end) };
            return true;
        }
    }

    /// <param name="Bits">Null for full pages, which are equal and so join into runs.</param>
    private readonly record struct Page(OffsetBitmap? Bits);
}
