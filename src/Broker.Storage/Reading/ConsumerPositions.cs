using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The latest read of each recent consumer of one log. Consumers are anonymous: reads of adjoining or overlapping
/// offsets count as one consumer, and a wrong guess only costs a cache miss. Guarded by the log's gate.
/// </summary>
internal sealed class ConsumerPositions(TimeProvider time)
{
    private const int MaxConsumers = 16;

    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);

    /// <summary>Oldest first.</summary>
    private readonly List<(Offset From, Offset Next, long MaxBytes, long Timestamp)> _reads = [];

    /// <summary>The lowest offset that a consumer may still need, or null without consumers.</summary>
    public Offset? Lowest()
    {
        while (_reads.Count > 0 && time.GetElapsedTime(_reads[0].Timestamp) > Expiry)
            _reads.RemoveAt(0);
        Offset? lowest = null;
        foreach (var read in _reads)
            lowest = Offset.Min(lowest ?? read.From, read.From);
        return lowest;
    }

    /// <summary>Returns whether the read continued an earlier one with the same size limit.</summary>
    public bool Record(Offset from, Offset next, long maxBytes)
    {
        bool isSequential = false;
        for (int i = _reads.Count - 1; i >= 0; i--)
        {
            var read = _reads[i];
            isSequential |= read.Next == from && read.MaxBytes == maxBytes;
            if (read.From < next && from <= read.Next)
                _reads.RemoveAt(i);
        }

        if (_reads.Count == MaxConsumers)
            _reads.RemoveAt(0);
        _reads.Add((from, next, maxBytes, time.GetTimestamp()));
        return isSequential;
    }
}
