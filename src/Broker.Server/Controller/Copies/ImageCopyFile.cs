using System.Buffers;
using System.Buffers.Binary;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Controller.Copies;

// ROOT/metadata.copy: an ImageCopyHeader, a frame with an image, and a frame for each later entry of the metadata log.
// A frame is the CRC-32C of the rest, the payload's length, the log index, and the payload, all little-endian.
// Only the first frames may be intact after a power loss. They still give a committed image, and the header's MinIndex
// shows whether that is too old.

/// <summary>The file of an <see cref="ImageCopy"/>. Every method blocks. One thread at a time.</summary>
internal sealed class ImageCopyFile(IFileSystem files, string root)
{
    public const string Name = "metadata.copy";

    private const int FrameHeaderSize = 16;

    /// <summary>Entries may take this many bytes, or as many as the image if that is more.</summary>
    private const int MinEntryBytes = 64 << 10;

    private readonly string _path = Path.Combine(root, Name);

    /// <summary>The end of the last frame; 0 unless this process wrote them all.</summary>
    private long _end;
    private long _limit;

    /// <summary>The index of the last durable frame.</summary>
    private long _index;

    /// <summary>Returns null if there is no readable header. The image is empty if its frame is corrupt.</summary>
    public (ImageCopyHeader Header, ClusterImage Image)? Read()
    {
        if (!files.FileExists(_path))
            return null;

        using IFile file = files.Open(_path, FileMode.Open);
        byte[] bytes = new byte[file.Length];
        ReadOnlyMemory<byte> rest = bytes.AsMemory(0, file.Read(bytes, 0));
        if (ImageCopyHeader.Decode(rest.Span, _path) is not { } header)
            return null;

        rest = rest[ImageCopyHeader.Size..];
        ClusterImage image = TakeFrame(ref rest) is { } first ? ImageCodec.Decode(first.Payload) : ClusterImage.Empty;
        while (image.Index > 0 && TakeFrame(ref rest) is { } entry)
            image = image.Apply(RecordCodec.Decode(entry.Payload), entry.Index);
        return (header, image);
    }

    /// <summary>Durably adds entries. Returns false, with nothing written, if the file must be replaced.</summary>
    public bool TryAppend(
        ImageCopyHeader header, IReadOnlyList<(long Index, IReadOnlyList<MetadataRecord> Records)> entries)
    {
        List<ReadOnlyMemory<byte>> pieces =
            [.. entries.SelectMany(entry => FrameOf(entry.Index, RecordCodec.Encode(entry.Records)))];
        (long start, long end) = (_end, _end + pieces.Sum(piece => (long)piece.Length));
        _end = 0;
        if (start == 0 || end > _limit || !files.FileExists(_path))
            return false;

        using IFile file = files.Open(_path, FileMode.Open);
        WriteHeader();
        if (pieces.Count > 0)
            file.Write(pieces, start);
        file.Flush();

        // A corrupt last frame must not look like a torn one. The next flush makes this header durable.
        if (entries.Count > 0 && (_index = entries[^1].Index) > header.MinIndex)
            WriteHeader();
        _end = end;
        return true;

        void WriteHeader() => file.Write((header with { MinIndex = Math.Max(header.MinIndex, _index) }).Encode(), 0);
    }

    /// <summary>Atomic, and durable on return.</summary>
    public void Replace(ImageCopyHeader header, ClusterImage image)
    {
        _end = 0;
        byte[] payload = ImageCodec.Encode(image);
        DurableFile.Replace(files, _path, [header.Encode(), .. FrameOf(image.Index, payload)]);
        _end = ImageCopyHeader.Size + FrameHeaderSize + payload.Length;
        (_limit, _index) = (_end + Math.Max(MinEntryBytes, payload.Length), image.Index);
    }

    /// <summary>Makes sure that no older header is read again. Works on a full disk.</summary>
    public void Supersede(ImageCopyHeader header)
    {
        try
        {
            if (files.FileExists(_path + DurableFile.DraftSuffix))
                files.DeleteFile(_path + DurableFile.DraftSuffix);
            if (files.FileExists(_path))
            {
                using IFile file = files.Open(_path, FileMode.Open);
                file.Write(header.Encode(), 0);
                file.Flush();
            }
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            // A copy-on-write file system needs free disk space even to overwrite.
            files.DeleteFile(_path);
        }

        // A replacement may have failed between its rename and this flush.
        files.FlushDirectory(root);
    }

    private static ReadOnlyMemory<byte>[] FrameOf(long index, byte[] payload)
    {
        byte[] header = new byte[FrameHeaderSize];
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(4), payload.Length);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), index);
        BinaryPrimitives.WriteUInt32LittleEndian(header, Crc32C.Append(Crc32C.Compute(header.AsSpan(4)), payload));
        return [header, payload];
    }

    private static (long Index, ReadOnlySequence<byte> Payload)? TakeFrame(ref ReadOnlyMemory<byte> rest)
    {
        ReadOnlySpan<byte> bytes = rest.Span;
        int length = bytes.Length < FrameHeaderSize ? 0 : BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
        if (length <= 0 || length > bytes.Length - FrameHeaderSize
            || Crc32C.Compute(bytes[4..(FrameHeaderSize + length)]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes))
        {
            return null;
        }

        var payload = new ReadOnlySequence<byte>(rest.Slice(FrameHeaderSize, length));
        rest = rest[(FrameHeaderSize + length)..];
        return (BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]), payload);
    }
}
