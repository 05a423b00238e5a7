using System.Runtime.InteropServices;

namespace Broker.Server.Queues.State;

/// <summary>The offsets from <paramref name="First"/> up to, but excluding, <paramref name="End"/>.</summary>
internal readonly record struct OffsetRun<T>(long First, long End, T Value)
{
    public long Length => End - First;
}

/// <summary>
/// Maps offsets to values, storing adjacent offsets with equal values as one run. Runs are kept in small sorted chunks,
/// so a change stays cheap among millions of them and no run is a heap object. Not thread-safe.
/// </summary>
internal sealed class RangeMap<T>(int chunkSize = 128)
    where T : struct, IEquatable<T>
{
    // No chunk is empty.
    private readonly List<List<OffsetRun<T>>> _chunks = [];

    // Where the last search ended. Most operations move through the offsets in order.
    private int _lastChunk;
    private int _lastIndex;

    /// <summary>The number of runs.</summary>
    public int Count { get; private set; }

    /// <summary>The number of offsets.</summary>
    public long Length { get; private set; }

    /// <summary>Finds the first run at or after an offset, clipped to start no earlier.</summary>
    public bool TryFind(long from, out OffsetRun<T> run)
    {
        bool isFound = Locate(from, out int chunk, out int index);
        run = isFound ? _chunks[chunk][index] : default;
        run = run with { First = Math.Max(run.First, from) };
        return isFound;
    }

    /// <summary>The runs in a range, clipped to it. The map may change during the iteration.</summary>
    public Cursor Within(long first, long end) => new(this, first, end);

    public Cursor GetEnumerator() => Within(0, long.MaxValue);

    public void Set(long first, long end, T value)
    {
        if (first >= end || TryFill(first, end, value))
            return;
        if (Holding(first - 1) is { } before && before.Value.Equals(value))
            first = before.First;
        if (Holding(end) is { } after && after.Value.Equals(value))
            end = after.End;
        Remove(first, end);
        Insert(new OffsetRun<T>(first, end, value));
    }

    public void Remove(long first, long end)
    {
        while (first < end && Locate(first, out int chunk, out int index) && _chunks[chunk][index].First < end)
        {
            OffsetRun<T> run = _chunks[chunk][index];
            OffsetRun<T> kept = run.First < first ? run with { End = first } : run with { First = end };
            Length -= run.Length - Math.Max(0, kept.Length);
            if (kept.Length > 0)
                _chunks[chunk][index] = kept;
            else
                RemoveAt(chunk, index);
            if (run.First < first && run.End > end)
                InsertAt(chunk, index + 1, run with { First = end });
            if (run.End >= end)
                return;
        }
    }

    public void Clear()
    {
        _chunks.Clear();
        (Count, Length) = (0, 0);
    }

    public RangeMap<T> Clone()
    {
        var copy = new RangeMap<T>(chunkSize) { Count = Count, Length = Length };
        copy._chunks.AddRange(_chunks.Select(chunk => chunk.ToList()));
        return copy;
    }

    private OffsetRun<T>? Holding(long offset) =>
        Locate(offset, out int chunk, out int index) && _chunks[chunk][index].First <= offset
            ? _chunks[chunk][index]
            : null;

    /// <summary>Sets unmapped offsets between two runs of one chunk, which takes only one search.</summary>
    private bool TryFill(long first, long end, T value)
    {
        if (!Locate(first, out int chunk, out int index) || index == 0 || _chunks[chunk][index].First < end)
            return false;

        List<OffsetRun<T>> runs = _chunks[chunk];
        (OffsetRun<T> before, OffsetRun<T> after) = (runs[index - 1], runs[index]);
        bool joinsBefore = before.End == first && before.Value.Equals(value);
        bool joinsAfter = after.First == end && after.Value.Equals(value);
        var joined = new OffsetRun<T>(joinsBefore ? before.First : first, joinsAfter ? after.End : end, value);
        if (!joinsBefore && !joinsAfter)
        {
            InsertAt(chunk, index, joined);
            return true;
        }

        runs[joinsBefore ? index - 1 : index] = joined;
        Length += end - first;
        if (joinsBefore && joinsAfter)
            RemoveAt(chunk, index);
        return true;
    }

    private void RemoveAt(int chunk, int index)
    {
        List<OffsetRun<T>> runs = _chunks[chunk];
        runs.RemoveAt(index);
        Count--;
        if (runs.Count == 0)
            _chunks.RemoveAt(chunk);
        else if (runs.Count < runs.Capacity / 4)
            runs.Capacity /= 2;
    }

    private void Insert(in OffsetRun<T> run)
    {
        if (!Locate(run.First, out int chunk, out int index))
        {
            if (_chunks.Count == 0 || _chunks[^1].Count >= chunkSize - 1)
                _chunks.Add([]);
            (chunk, index) = (_chunks.Count - 1, _chunks[^1].Count);
        }

        InsertAt(chunk, index, run);
    }

    private void InsertAt(int chunk, int index, in OffsetRun<T> run)
    {
        List<OffsetRun<T>> runs = _chunks[chunk];
        runs.Insert(index, run);
        Count++;
        Length += run.Length;
        if (runs.Count < chunkSize)
            return;

        int half = runs.Count / 2;
        _chunks.Insert(chunk + 1, runs[half..]);
        runs.RemoveRange(half, runs.Count - half);
    }

    /// <summary>Finds the first run that ends after an offset.</summary>
    private bool Locate(long offset, out int chunk, out int index)
    {
        (chunk, index) = (FindChunk(offset), 0);
        if (chunk == _chunks.Count)
            return false;

        ReadOnlySpan<OffsetRun<T>> runs = CollectionsMarshal.AsSpan(_chunks[chunk]);
        int high = runs.Length - 1;
        if (_lastIndex > 0 && _lastIndex <= high && runs[_lastIndex - 1].End <= offset)
            index = _lastIndex;
        if (index < high && runs[index + 1].End > offset)
            high = index + 1;
        while (index < high)
        {
            int middle = (index + high) / 2;
            (index, high) = runs[middle].End > offset ? (index, middle) : (middle + 1, high);
        }

        _lastIndex = index;
        return true;
    }

    private int FindChunk(long offset)
    {
        if (_lastChunk < _chunks.Count && _chunks[_lastChunk][^1].End > offset
            && (_lastChunk == 0 || _chunks[_lastChunk - 1][^1].End <= offset))
        {
            return _lastChunk;
        }

        int chunk = 0;
        for (int high = _chunks.Count; chunk < high;)
        {
            int middle = (chunk + high) / 2;
            (chunk, high) = _chunks[middle][^1].End > offset ? (chunk, middle) : (middle + 1, high);
        }

        return _lastChunk = chunk;
    }

    public struct Cursor(RangeMap<T> map, long first, long end)
    {
        public OffsetRun<T> Current { get; private set; } = new(first, first, default);

        public readonly Cursor GetEnumerator() => this;

        public bool MoveNext()
        {
            if (Current.End >= end || !map.TryFind(Current.End, out OffsetRun<T> run) || run.First >= end)
                return false;
            Current = run with { End = Math.Min(run.End, end) };
            return true;
        }
    }
}
