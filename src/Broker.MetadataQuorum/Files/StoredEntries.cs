using System.Buffers.Binary;
using System.Globalization;
using System.IO.Hashing;
using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>
/// Reads the entries of DotNext 6.12's log without opening it, which would write to it and trust unverified lengths.
/// <c>metadata/N</c> holds one slot per index: term, length, address, flags, command id, and a CRC-32 of the payload
/// followed by those fields. <c>data/N</c> holds the payloads.
/// </summary>
internal sealed class StoredEntries(IFileSystem files, string directory)
{
    public const int DataPageSize = 1 << 20;

    private const int SlotPageSize = 4096;
    private const int SlotSize = 64;
    private const int FieldsSize = 32;
    private const uint ConfigurationFlag = 2;

    private readonly Pages _slots = new(files, Path.Combine(directory, "metadata"), SlotPageSize);
    private readonly Pages _data = new(files, Path.Combine(directory, "data"), DataPageSize);

    /// <summary>Returns null if the entry is missing or corrupt.</summary>
    public Entry? Read(long index)
    {
        if (_slots.Read((ulong)index * SlotSize, FieldsSize + sizeof(uint)) is not { } slot)
            return null;

        long length = BinaryPrimitives.ReadInt64LittleEndian(slot.AsSpan(8));
        if (_data.Read(BinaryPrimitives.ReadUInt64LittleEndian(slot.AsSpan(16)), length) is not { } payload)
            return null;

        var checksum = new Crc32();
        checksum.Append(payload);
        checksum.Append(slot.AsSpan(0, FieldsSize));
        bool isConfiguration = (BinaryPrimitives.ReadUInt32LittleEndian(slot.AsSpan(24)) & ConfigurationFlag) != 0;
        return checksum.GetCurrentHashAsUInt32() == BinaryPrimitives.ReadUInt32LittleEndian(slot.AsSpan(FieldsSize))
            ? new Entry(BinaryPrimitives.ReadInt64LittleEndian(slot), isConfiguration, payload)
            : null;
    }

    internal sealed record Entry(long Term, bool IsConfiguration, byte[] Payload);

    private sealed class Pages(IFileSystem files, string directory, int size)
    {
        private uint? _number;
        private byte[] _page = [];

        // The result grows page by page, so that a corrupt length allocates no more than the files hold.
        public byte[]? Read(ulong address, long length)
        {
            List<byte> bytes = [];
            while (bytes.Count < length)
            {
                int offset = (int)(address % (ulong)size);
                int count = (int)Math.Min(length - bytes.Count, size - offset);
                Load((uint)(address / (ulong)size));
                if (_page.Length < offset + count)
                    return null;

                bytes.AddRange(_page.AsSpan(offset, count));
                address += (ulong)count;
            }

            return [.. bytes];
        }

        private void Load(uint number)
        {
            if (_number == number)
                return;

            _page = WholeFile.Read(files, Path.Combine(directory, number.ToString(CultureInfo.InvariantCulture))) ?? [];
            _number = number;
        }
    }
}
