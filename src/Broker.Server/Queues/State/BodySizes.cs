namespace Broker.Server.Queues.State;

/// <summary>
/// The sizes of a queue's record values by offset. Neighbours that together are below 1/4096 of the limit share their
/// average, so the memory does not grow with the number of records. Not thread-safe.
/// </summary>
internal sealed class BodySizes(ShareLedger ledger, long limit)
{
    private const int Resolution = 4096;

    private readonly List<Stretch> _stretches = [];
    private int _pruneAt = 64;

    public int Entries => _stretches.Count;

    /// <summary>Call it in offset order.</summary>
    public void Add(long first, long end, int bytesEach)
    {
        long bytes = (end - first) * bytesEach;
        Stretch last = _stretches.Count > 0 ? _stretches[^1] : default;
        if (bytes <= 0)
            return;
        if (last.Bytes > 0 && last.End == first && last.Bytes + bytes <= limit / Resolution)
            _stretches[^1] = last with { End = end, Bytes = last.Bytes + bytes };
        else
            _stretches.Add(new(first, end, last.Before + last.Bytes, bytes));
        if (_stretches.Count < _pruneAt)
            return;
        _stretches.RemoveAll(each => ledger.IsFinished(each.First, each.End));
        _pruneAt = (2 * _stretches.Count) + 64;
    }

    /// <summary>The bytes of a range that has only unfinished offsets.</summary>
    public long Sum(long first, long end)
    {
        (int from, int to) = (CountEndedBy(first), CountEndedBy(end));
        if (to == _stretches.Count || _stretches[to].First >= end)
            to--;
        return from > to ? 0 : _stretches[to].BytesBefore(end) - _stretches[from].BytesBefore(first);
    }

    private int CountEndedBy(long offset)
    {
        (int low, int high) = (0, _stretches.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = _stretches[middle].End <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private readonly record struct Stretch(long First, long End, long Before, long Bytes)
    {
        public long BytesBefore(long offset) =>
            Before + (long)((Int128)Bytes * (Math.Clamp(offset, First, End) - First) / (End - First));
    }
}
