using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The positions at which the last few file reads ended. The next read usually continues at one of them, and so needs
/// no scan from the sparse index. Guarded by the log's gate.
/// </summary>
internal sealed class ReadHints
{
    private const int Kept = 8;

    private (Segment Segment, IndexRecord At)[]? _hints;
    private int _next;

    public void Add(Segment segment, in IndexRecord at)
    {
        _hints ??= new (Segment, IndexRecord)[Kept];
        _hints[_next] = (segment, at);
        _next = (_next + 1) % Kept;
    }

    public IndexRecord? Find(Segment segment, LogIndex index)
    {
        foreach ((Segment known, IndexRecord at) in _hints ?? [])
        {
            if (known == segment && at.Index == index)
                return at;
        }

        return null;
    }

    /// <summary>
    /// The furthest match, since an entry that takes no offsets has the same offset as its successor.
    /// </summary>
    public IndexRecord? Find(Segment segment, Offset offset)
    {
        IndexRecord? furthest = null;
        foreach ((Segment known, IndexRecord at) in _hints ?? [])
        {
            if (known == segment && at.Offset == offset && at.Position > (furthest?.Position ?? 0))
                furthest = at;
        }

        return furthest;
    }

    public void Clear()
    {
        if (_hints is not null)
            Array.Clear(_hints);
    }
}
