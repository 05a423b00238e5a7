using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Selects the batches of one fetch from frames that are stored outside a log, by the rules of a local read. Not
/// thread-safe.
/// </summary>
/// <param name="from">The first offset to return.</param>
/// <param name="limit">The offset after the last one to return.</param>
/// <param name="maxBytes">The limit on the total size of the batches.</param>
/// <param name="atLeastOne">Whether the first batch may exceed that limit.</param>
internal sealed class BatchSelector(Offset from, Offset limit, long maxBytes, bool atLeastOne)
{
    private readonly ReadRequest _request = ReadRequest.Batches(from, limit, maxBytes, atLeastOne, memoryOnly: true);

    /// <summary>The offset at which the fetch continues.</summary>
    public Offset NextOffset => _request.NextOffset;

    /// <summary>
    /// Adds the batches from byte <paramref name="start"/> on, and returns false if it reached a limit. The caller must
    /// have verified that the frames are complete and intact.
    /// </summary>
    public bool TryTakeAll(SharedBuffer frames, int start, LogSlices into)
    {
        ReadOnlySpan<byte> bytes = frames.Span;
        for (int at = start, length; at < bytes.Length; at += length)
        {
            EntryFrame.TryReadLength(bytes[at..], out length);
            LogEntry entry = EntryFrame.View(frames, at, bytes.Slice(at, length));
            if (!_request.IsBefore(entry) && !_request.TryTake(entry, into))
                return false;
        }

        return true;
    }
}
