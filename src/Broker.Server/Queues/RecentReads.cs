namespace Broker.Server.Queues;

/// <summary>
/// The reads that a share-partition's next fetches will probably need: the rest of a large batch, or the batches over
/// which the next jobs of ordered groups are scattered. Its owner clears it every second. Thread-safe.
/// </summary>
internal sealed class RecentReads
{
    private const int MaxReads = 256;

    private readonly List<SharedRead> _reads = [];

    /// <summary>Removes a read that has an offset, and passes its reference to the caller.</summary>
    public SharedRead? Take(long offset, bool committedOnly)
    {
        lock (_reads)
        {
            for (int i = 0; i < _reads.Count; i++)
            {
                SharedRead read = _reads[i];
                if (!read.Covers(offset, committedOnly))
                    continue;
                _reads.RemoveAt(i);
                return read;
            }

            return null;
        }
    }

    public void Keep(SharedRead read)
    {
        lock (_reads)
        {
            if (_reads.Count < MaxReads)
                _reads.Add(read.Retain());
        }
    }

    /// <summary>Frees the reads that end at or before an offset.</summary>
    public void DropBefore(long offset)
    {
        lock (_reads)
        {
            for (int i = _reads.Count - 1; i >= 0; i--)
            {
                if (_reads[i].Slices.NextOffset.Value > offset)
                    continue;
                _reads[i].Release();
                _reads.RemoveAt(i);
            }
        }
    }
}
