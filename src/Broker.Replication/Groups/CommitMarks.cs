using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// A ring with one mark per uncommitted entry: the high watermark after it and, if it sets one, the new log start. Both
/// take effect when the entry commits. Truncation removes marks from the end. OWNER only.
/// </summary>
internal sealed class CommitMarks
{
    private Mark[] _ring = [];
    private int _head;
    private int _count;

    public readonly record struct Mark(LogIndex Index, Offset NextOffset, LogIndex LogStartIndex, Offset? LogStart);

    public void Push(in Mark mark)
    {
        if (_count == _ring.Length)
            Grow();
        At(_count++) = mark;
    }

    public bool TryPopUpTo(LogIndex commit, out Mark mark)
    {
        mark = default;
        if (_count == 0 || At(0).Index > commit)
            return false;

        mark = At(0);
        _head = (_head + 1) & (_ring.Length - 1);
        _count--;
        return true;
    }

    /// <summary>Returns an uncommitted entry's offset; null if the entry before it is committed.</summary>
    public Offset? OffsetOf(LogIndex index) =>
        _count > 0 && At(0).Index < index ? At((int)(index - At(0).Index) - 1).NextOffset : null;

    /// <summary>Returns the next offset after the remaining entries; null if all of them are committed.</summary>
    public Offset? TruncateFrom(LogIndex index)
    {
        while (_count > 0 && At(_count - 1).Index >= index)
            _count--;
        return _count > 0 ? At(_count - 1).NextOffset : null;
    }

    public void TrimExcess()
    {
        if (_count == 0)
            (_ring, _head) = ([], 0);
    }

    private ref Mark At(int place) => ref _ring[(_head + place) & (_ring.Length - 1)];

    private void Grow()
    {
        var larger = new Mark[Math.Max(4, _ring.Length * 2)];
        for (int i = 0; i < _count; i++)
            larger[i] = At(i);
        _ring = larger;
        _head = 0;
    }
}
