namespace Broker.Storage;

/// <summary>Collects the records of one round in the payloads of consecutive sectors.</summary>
internal sealed class JournalBlock
{
    public const int MaxSectors = (4 << 20) / JournalSector.Size;

    private const int PagePayload = JournalSector.PerPage * JournalSector.PayloadSize;

    private Memory<byte> _buffer;
    private int _payload;

    public bool IsEmpty => _payload == 0;

    private int End =>
        (_payload / JournalSector.PayloadSize * JournalSector.Size) + (_payload % JournalSector.PayloadSize);

    /// <summary>The block's size after adding an append of this length.</summary>
    public int SectorsWith(int length) => SectorsFor(_payload + JournalRecord.Size + length);

    public void Add(in JournalRecord record, IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        int needed = SectorsWith(record.Length) * JournalSector.Size;
        if (needed > _buffer.Length)
        {
            Memory<byte> larger = AlignedMemory.Allocate(Math.Min(2 * needed, MaxSectors * JournalSector.Size));
            _buffer.CopyTo(larger);
            _buffer = larger;
        }

        Span<byte> header = stackalloc byte[JournalRecord.Size];
        record.Write(header);
        Copy(header);
        for (int i = 0; i < pieces.Count; i++)
            Copy(pieces[i].Span);
    }

    /// <summary>Returns the sectors, padded to a page and valid until the next add, and starts a new block.</summary>
    public Span<byte> Take()
    {
        Span<byte> sectors = _buffer.Span[..(SectorsFor(_payload) * JournalSector.Size)];
        sectors[End..].Clear();
        Clear();
        return sectors;
    }

    public void Clear() => _payload = 0;

    private static int SectorsFor(int payload) => (payload + PagePayload - 1) / PagePayload * JournalSector.PerPage;

    private void Copy(ReadOnlySpan<byte> bytes)
    {
        Span<byte> buffer = _buffer.Span;
        while (!bytes.IsEmpty)
        {
            int count = Math.Min(bytes.Length, JournalSector.PayloadSize - (_payload % JournalSector.PayloadSize));
            bytes[..count].CopyTo(buffer[End..]);
            bytes = bytes[count..];
            _payload += count;
        }
    }
}
