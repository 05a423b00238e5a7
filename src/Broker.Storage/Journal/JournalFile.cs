namespace Broker.Storage;

/// <summary>
/// A prewritten journal file. Overwriting it changes no file system metadata, which makes its flushes cheap. One thread
/// at a time.
/// </summary>
internal sealed class JournalFile(IFile file, JournalHeader header) : IDisposable
{
    private const int SectorsPerFill = 512;

    private readonly Memory<byte> _page = AlignedMemory.Allocate(AlignedMemory.PageSize);
    private int _end = JournalSector.PerPage;

    public IFile File => file;

    public JournalHeader Header { get; private set; } = header;

    public int FreeSectors => Header.Sectors - _end;

    /// <summary>Writes an empty file. Its name is durable after a flush of the directory.</summary>
    public static void Create(IFileSystem files, string root, JournalHeader header)
    {
        string path = JournalHeader.PathOf(root, header.Number);
        using var created = new JournalFile(files.Open(path, FileMode.CreateNew), header);
        created.Fill(0, header.Sectors);
        created.Reset(header.Generation, header.Sectors);
        created.File.DropCacheBehind(0, PositionOf(header.Sectors));
    }

    public static JournalFile Open(IFileSystem files, string root, JournalHeader header) =>
        new(files.OpenUnbuffered(JournalHeader.PathOf(root, header.Number)), header);

    /// <summary>Writes a block. The caller flushes it before the next one.</summary>
    public void Append(Span<byte> block)
    {
        JournalSector.Seal(block, Header.Generation, _end);
        file.Write(block, PositionOf(_end));
        _end += block.Length / JournalSector.Size;
    }

    /// <summary>Durably discards all blocks, and resizes the file if the disk allows it.</summary>
    public void Reset(long generation, int sectors)
    {
        int before = Header.Sectors;
        if (sectors > before && !TryGrow(sectors))
            sectors = before;

        Header = Header with { Generation = generation, Sectors = sectors };
        Header.Write(_page.Span);
        file.Write(_page.Span, 0);
        file.Flush();
        _end = JournalSector.PerPage;
        if (sectors < before)
            file.SetLength(PositionOf(sectors));
    }

    public void Dispose() => file.Dispose();

    private static long PositionOf(int sector) => (long)sector * JournalSector.Size;

    private bool TryGrow(int sectors)
    {
        try
        {
            Fill(Header.Sectors, sectors);
        }
        catch (StorageException error) when (error is not FlushFailedException)
        {
            file.SetLength(PositionOf(Header.Sectors));
            return false;
        }

        file.FlushWithMetadata();
        return true;
    }

    private void Fill(int from, int to)
    {
        Span<byte> buffer = AlignedMemory.Allocate(Math.Min(SectorsPerFill, to - from) * JournalSector.Size).Span;
        for (int at = from; at < to; at += SectorsPerFill)
        {
            Span<byte> unused = buffer[..(Math.Min(SectorsPerFill, to - at) * JournalSector.Size)];
            JournalSector.Seal(unused, generation: 0, at);
            file.Write(unused, PositionOf(at));
        }
    }
}
