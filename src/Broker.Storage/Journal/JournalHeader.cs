using System.Buffers.Binary;
using System.Globalization;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The first page of a journal file. Only blocks of the header's generation are replayed. Each of the page's sectors
/// holds a copy: the magic number, the file's number, its length in sectors (int32 each), and the directory's id.
/// </summary>
internal readonly record struct JournalHeader(Incarnation Owner, int Number, long Generation, int Sectors)
{
    private const uint Magic = 0x4C4E4A42; // "BJNL"

    public static string DirectoryIn(string root) => Path.Combine(root, "journal");

    public static string PathOf(string root, int number) =>
        Path.Combine(DirectoryIn(root), string.Create(CultureInfo.InvariantCulture, $"{number}.wal"));

    /// <summary>Returns the newest valid copy, or null.</summary>
    public static JournalHeader? Read(IFile file)
    {
        Span<byte> page = stackalloc byte[AlignedMemory.PageSize];
        int copies = file.Read(page, 0) / JournalSector.Size;
        JournalHeader? newest = null;
        for (int i = 0; i < copies; i++)
        {
            ReadOnlySpan<byte> copy = page.Slice(i * JournalSector.Size, JournalSector.Size);
            if (JournalSector.Read(copy, i) is { } sector && BinaryPrimitives.ReadUInt32LittleEndian(copy) == Magic
                && sector.Generation > (newest?.Generation ?? 0))
            {
                newest = new JournalHeader(
                    new Incarnation(new Guid(copy.Slice(12, 16), bigEndian: true)),
                    BinaryPrimitives.ReadInt32LittleEndian(copy[4..]),
                    sector.Generation,
                    BinaryPrimitives.ReadInt32LittleEndian(copy[8..]));
            }
        }

        return newest;
    }

    public void Write(Span<byte> page)
    {
        for (int at = 0; at < page.Length; at += JournalSector.Size)
        {
            Span<byte> copy = page[at..];
            BinaryPrimitives.WriteUInt32LittleEndian(copy, Magic);
            BinaryPrimitives.WriteInt32LittleEndian(copy[4..], Number);
            BinaryPrimitives.WriteInt32LittleEndian(copy[8..], Sectors);
            Owner.Value.TryWriteBytes(copy[12..], bigEndian: true, out _);
        }

        JournalSector.Seal(page, Generation, 0);
    }
}
