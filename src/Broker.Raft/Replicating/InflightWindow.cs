using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The appends in flight to one follower: a ring buffer of (last index, bytes), limited by count and by bytes. It grows
/// up to the count limit and then allocates nothing. The byte limit is soft: while the window is not full, one more
/// entry may be sent whatever its size.
/// </summary>
internal sealed class InflightWindow(int maxMessages, long maxBytes)
{
    private const int FirstSize = 1;

    private (LogIndex Last, long Bytes)[] _ring = new (LogIndex, long)[Math.Min(FirstSize, maxMessages)];
    private int _first;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public bool IsFull => Count == maxMessages || Bytes >= maxBytes;

    /// <summary>The bytes left for the next append.</summary>
    public long AvailableBytes => maxBytes - Bytes;

    public void Add(LogIndex last, long bytes)
    {
        if (Count == _ring.Length)
            Grow();

        _ring[(_first + Count) % _ring.Length] = (last, bytes);
        Count++;
        Bytes += bytes;
    }

    /// <summary>Removes the appends that end at or before an acknowledged index.</summary>
    public void FreeUpTo(LogIndex index)
    {
        while (Count > 0 && _ring[_first].Last <= index)
        {
            Bytes -= _ring[_first].Bytes;
            _first = (_first + 1) % _ring.Length;
            Count--;
        }
    }

    public void Clear()
    {
        Count = 0;
        Bytes = 0;
    }

    private void Grow()
    {
        var larger = new (LogIndex, long)[Math.Min(_ring.Length * 4, maxMessages)];
        for (int i = 0; i < Count; i++)
            larger[i] = _ring[(_first + i) % _ring.Length];

        _ring = larger;
        _first = 0;
    }
}
