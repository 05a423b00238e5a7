using System.Runtime.InteropServices;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The latest read of each recent consumer of one log. Reads of adjoining or overlapping offsets on one connection
/// count as one consumer, and a wrong guess only costs a cache miss. Guarded by the log's gate.
/// </summary>
internal sealed class ConsumerPositions(TimeProvider time)
{
    public const int MaxConsumers = 64;

    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);

    /// <summary>Oldest first.</summary>
    private readonly List<(Offset From, Offset Next, CancellationToken Connection, long Timestamp)> _reads = [];

    private List<Offset>? _current;

    /// <summary>The lowest offset that a consumer may still need, or null without consumers.</summary>
    public Offset? Lowest()
    {
        while (_reads.Count > 0 && time.GetElapsedTime(_reads[0].Timestamp) > Expiry)
            _reads.RemoveAt(0);
        Offset? lowest = null;
        foreach (var read in _reads)
        {
            if (!read.Connection.IsCancellationRequested)
                lowest = Offset.Min(lowest ?? read.From, read.From);
        }

        return lowest;
    }

    /// <summary>Whether a consumer's next read starts before this offset.</summary>
    public bool IsAnyBefore(Offset offset)
    {
        foreach (var read in _reads)
        {
            if (read.Next < offset && !read.Connection.IsCancellationRequested
                && time.GetElapsedTime(read.Timestamp) <= Expiry)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The next offsets of the consumers that the read cache serves. Valid until the next call.</summary>
    public ReadOnlySpan<Offset> Current()
    {
        (_current ??= []).Clear();
        long now = time.GetTimestamp();
        foreach (var read in _reads)
        {
            if (!read.Connection.IsCancellationRequested
                && time.GetElapsedTime(read.Timestamp, now) <= ReadAheadCache.Expiry)
            {
                _current.Add(read.Next);
            }
        }

        return CollectionsMarshal.AsSpan(_current);
    }

    /// <summary>Whether a current consumer's last read ended at this offset.</summary>
    public bool IsExpected(Offset offset)
    {
        foreach (Offset next in Current())
        {
            if (next == offset)
                return true;
        }

        return false;
    }

    public void Record(Offset from, Offset next, CancellationToken connection)
    {
        for (int i = _reads.Count - 1; i >= 0; i--)
        {
            var read = _reads[i];
            if (read.Connection.IsCancellationRequested
                || (read.Connection == connection && read.From < next && from <= read.Next))
            {
                _reads.RemoveAt(i);
            }
        }

        if (_reads.Count == MaxConsumers)
            _reads.RemoveAt(0);
        _reads.Add((from, next, connection, time.GetTimestamp()));
    }
}
