using System.Buffers;
using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Storage;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Backups;

/// <summary>What a cut of a tiered partition remembers, because eviction would remove it from the log.</summary>
/// <param name="Remote">Has the current manifest, not that of the cut.</param>
/// <param name="FirstOffset">The offset of the entry <see cref="PartitionBackup.First"/>.</param>
/// <param name="Terms">Where each term of the cut's entries begins, latest first.</param>
internal sealed record EvictableRange(
    RemoteLog Remote, Offset FirstOffset, ImmutableArray<(LogIndex First, Term Term)> Terms)
{
    public Term TermOf(LogIndex index) => Terms.First(each => each.First <= index).Term;
}

/// <summary>
/// Reads the entries of a cut that were evicted before their upload. Tiered objects hold only data entries. The others
/// become no-ops, since the cut's snapshot has their effects. One call at a time, with ascending ranges.
/// </summary>
internal sealed class EvictedEntries(IObjectStore store, PartitionCut cut, EvictableRange range)
{
    private readonly ManifestPages _pages = new(store);

    // Data entries from _offset on.
    private readonly Queue<LogEntry> _downloaded = new();
    private LogIndex _index = cut.Outline.First;
    private Offset _offset = range.FirstOffset;

    /// <summary>One chunk of frames from <paramref name="first"/>, which must be evicted.</summary>
    /// <exception cref="StorageException">The records were deleted, not evicted.</exception>
    public async Task<(byte[] Frames, LogIndex Last, Term LastTerm)> ReadAsync(
        LogIndex first, LogIndex last, int maxBytes, CancellationToken cancellation)
    {
        // In this order, so that all records up to the last entry are below the end, even if eviction continues.
        last = LogIndex.Min(last, cut.Replica.Log.SendableIndex - 1);
        Offset end = Offset.Min(cut.Outline.EndOffset, cut.Replica.Log.SendableOffset);
        if (last < first)
            throw Missing();

        var frames = new ArrayBufferWriter<byte>();
        while (_index <= last)
        {
            if (_downloaded.Count == 0 && _offset < end)
                await DownloadAsync(maxBytes, cancellation);

            bool isData = _downloaded.TryPeek(out LogEntry data) && data.Index <= _index;
            LogEntry entry = isData ? data : NoOp();
            if (entry.Index != _index || entry.Offset != _offset || entry.Term != range.TermOf(_index))
                throw Missing();
            if (frames.WrittenCount > 0 && frames.WrittenCount + entry.Length > maxBytes)
                break;

            if (isData)
                _downloaded.Dequeue();
            if (_index >= first)
                frames.Write(entry.Frame.Span);
            (_index, _offset) = (_index + 1, entry.NextOffset);
        }

        return (frames.WrittenSpan.ToArray(), _index - 1, range.TermOf(_index - 1));
    }

    private async Task DownloadAsync(int maxBytes, CancellationToken cancellation)
    {
        PartitionId id = cut.Outline.Id;
        if (range.Remote.Manifest is not { IsRetired: false } manifest
            || await _pages.FindAsync(id, manifest, _offset, cancellation) is not { } source)
        {
            throw Missing();
        }

        ObjectIndex index = await ObjectIndex.ReadAsync(store, id, source, cancellation);
        int block = index.BlockOf(_offset);
        if (block == index.Blocks.Length)
            throw Missing();

        (int position, int length) = (index.Blocks[block].Position, index.Blocks[block].Length);
        while (++block < index.Blocks.Length && length + index.Blocks[block].Length <= maxBytes)
            length += index.Blocks[block].Length;

        string key = RemoteKeys.Of(id, source);
        byte[] bytes = (await store.GetRangeAsync(key, position, length, cancellation)).OrThrow();
        SharedBuffer buffer = SharedBuffer.Wrap(bytes);
        for (int at = 0; at < length;)
        {
            if (EntryFrame.TryRead(buffer, at, bytes.Length - at, out LogEntry entry) != FrameStatus.Ok)
                throw new CorruptObjectException(key, $"the frame at byte {position + at} is invalid");
            at += entry.Length;
            if (entry.NextOffset > _offset)
                _downloaded.Enqueue(entry);
        }

        if (_downloaded.Count == 0)
            throw Missing();
    }

    private LogEntry NoOp() => EntryFrame.Seal(SharedBuffer.Wrap(new byte[EntryFrame.HeaderSize]), 0, 0, new EntryHeader
    {
        Index = _index,
        Term = range.TermOf(_index),
        Kind = EntryKind.NoOp,
        Offset = _offset,
        MaxTimestamp = -1,
        Mark = default,
    });

    private StorageException Missing() => new($"Entry {_index} of {cut.Outline.Id} is in neither tier.");
}
