using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Reads the complete blocks of one journal file, including those after a corrupt one. The file is intact only if its
/// blocks are contiguous and the next block still has a sector of an older generation: that block was never flushed,
/// and so never acknowledged.
/// </summary>
internal sealed class JournalScan
{
    private const int SectorsPerRead = 128;

    /// <summary>How far beyond the end to search for blocks, which would reveal a write that the disk lost.</summary>
    private const int Lookahead = 1024;

    private byte[] _block = [];
    private int _blockStart;
    private int _missing;
    private int _end = JournalSector.PerPage;
    private int _nextBlockSectors = JournalSector.PerPage;
    private bool _isEndProven;

    public JournalHeader Header { get; private set; }

    /// <summary>The payloads of the complete blocks, in order.</summary>
    public List<byte[]> Blocks { get; } = [];

    /// <summary>Why acknowledged blocks may be missing; null if the file is intact.</summary>
    public string? Problem { get; private set; }

    public static JournalScan Run(IFileSystem files, string root, Incarnation owner, int number)
    {
        string path = JournalHeader.PathOf(root, number);
        if (!files.FileExists(path))
            return new JournalScan { Problem = $"{path} is missing" };

        var scan = new JournalScan();
        using IFile file = files.Open(path, FileMode.Open);
        try
        {
            if (scan.Read(file, owner, number) is { } problem)
                scan.Problem = $"{path} {problem}";
        }
        catch (StorageException unreadable)
        {
            scan.Problem = unreadable.Message;
        }

        file.DropCacheBehind(0, file.Length);
        return scan;
    }

    private string? Read(IFile file, Incarnation owner, int number)
    {
        if (JournalHeader.Read(file) is not { } header)
            return "has no valid header";
        if (header.Owner != owner || header.Number != number)
            return "was renamed or belongs to another data directory";

        Header = header;
        int sectors = (int)Math.Min(header.Sectors, file.Length / JournalSector.Size);
        string? problem = sectors < header.Sectors ? "is truncated" : null;
        byte[] buffer = new byte[Math.Min(sectors, SectorsPerRead) * JournalSector.Size];
        for (int at = 0; at < sectors && !(_isEndProven && at > _end + _nextBlockSectors + Lookahead); at++)
        {
            if (at % SectorsPerRead == 0)
                file.Read(buffer, (long)at * JournalSector.Size);
            ReadOnlySpan<byte> bytes = buffer.AsSpan(at % SectorsPerRead * JournalSector.Size, JournalSector.Size);
            if (at < JournalSector.PerPage || JournalSector.Read(bytes, at) is not { } sector)
                continue;

            if (sector.Generation > header.Generation)
            {
                // The header's generation was discarded: its segments may have been truncated since.
                Blocks.Clear();
                return "has an outdated header";
            }

            if (sector.Generation < header.Generation)
            {
                _isEndProven |= at < _end + _nextBlockSectors;
                continue;
            }

            if (at - sector.Ordinal != _end)
                problem ??= CorruptBlock();
            Collect(sector, bytes, at - sector.Ordinal);
        }

        return problem ?? (_isEndProven || _end == sectors ? null : CorruptBlock());
    }

    private string CorruptBlock() => $"has a corrupt block at byte {(long)_end * JournalSector.Size}";

    private void Collect(in JournalSector sector, ReadOnlySpan<byte> bytes, int start)
    {
        if (start != _blockStart)
        {
            _block = new byte[sector.Count * JournalSector.PayloadSize];
            (_blockStart, _missing, _nextBlockSectors) = (start, sector.Count, sector.Count);
        }

        bytes[..JournalSector.PayloadSize].CopyTo(_block.AsSpan(sector.Ordinal * JournalSector.PayloadSize));
        if (--_missing > 0)
            return;

        Blocks.Add(_block);
        (_end, _nextBlockSectors, _isEndProven) = (start + sector.Count, JournalSector.PerPage, false);
    }
}
