using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The trailer of every sector of a journal file, used or not. A power loss leaves each sector either old or new, so a
/// torn write consists of valid sectors and can be distinguished from corruption. Little-endian:
/// <code>
///   0 payload                         506 u16 sectors in the block
/// 496 i64 generation                  508 u32 CRC-32C of all before it, seeded with the sector's number in the file
/// 504 u16 ordinal within the block
/// </code>
/// </summary>
internal readonly record struct JournalSector(long Generation, int Ordinal, int Count)
{
    public const int Size = 512;
    public const int PayloadSize = 496;

    /// <summary>Writes cover whole pages, so that none shares a physical sector with acknowledged data.</summary>
    public const int PerPage = AlignedMemory.PageSize / Size;

    private const int OrdinalAt = 504;
    private const int CountAt = 506;
    private const int ChecksumAt = 508;

    /// <summary>Returns null if the sector is corrupt or belongs at another position.</summary>
    public static JournalSector? Read(ReadOnlySpan<byte> sector, int number) =>
        BinaryPrimitives.ReadUInt32LittleEndian(sector[ChecksumAt..]) == ChecksumOf(sector, number)
            ? new JournalSector(
                BinaryPrimitives.ReadInt64LittleEndian(sector[PayloadSize..]),
                BinaryPrimitives.ReadUInt16LittleEndian(sector[OrdinalAt..]),
                BinaryPrimitives.ReadUInt16LittleEndian(sector[CountAt..]))
            : null;

    /// <summary>Writes the trailers of a block that starts at sector <paramref name="first"/> of its file.</summary>
    public static void Seal(Span<byte> block, long generation, int first)
    {
        int count = block.Length / Size;
        for (int i = 0; i < count; i++)
        {
            Span<byte> sector = block.Slice(i * Size, Size);
            BinaryPrimitives.WriteInt64LittleEndian(sector[PayloadSize..], generation);
            BinaryPrimitives.WriteUInt16LittleEndian(sector[OrdinalAt..], (ushort)i);
            BinaryPrimitives.WriteUInt16LittleEndian(sector[CountAt..], (ushort)count);
            BinaryPrimitives.WriteUInt32LittleEndian(sector[ChecksumAt..], ChecksumOf(sector, first + i));
        }
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> sector, int number) =>
        Crc32C.Append((uint)number, sector[..ChecksumAt]);
}
