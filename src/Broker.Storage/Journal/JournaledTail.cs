using Broker.Model;

namespace Broker.Storage;

/// <summary>The journaled appends to a log's newest segment. Older segments were flushed when they rolled.</summary>
internal sealed class JournaledTail
{
    private JournalRecord _last;

    public List<(long Position, ReadOnlyMemory<byte> Bytes)> Appends { get; } = [];

    public LogIndex LastIndex => _last.LastIndex;

    public string SegmentName => Segment.NameOf(_last.Segment, 0) + Segment.LogSuffix;

    public void Add(in JournalRecord record, ReadOnlyMemory<byte> bytes)
    {
        if (record.Segment != _last.Segment)
            Appends.Clear();
        Appends.Add((record.Position, bytes));
        _last = record;
    }

    /// <summary>
    /// The appends that can be applied to this file: none if its header is not the segment's, and none that would leave
    /// a hole and so hide a truncation from recovery.
    /// </summary>
    public IEnumerable<(long Position, ReadOnlyMemory<byte> Bytes)> AppendsFor(IFile segment)
    {
        if (SegmentHeader.Read(segment, out _)?.Checksum != _last.SegmentChecksum)
            yield break;

        long length = segment.Length;
        foreach ((long position, ReadOnlyMemory<byte> bytes) in Appends)
        {
            if (position > length)
                yield break;
            length = Math.Max(length, position + bytes.Length);
            yield return (position, bytes);
        }
    }
}
