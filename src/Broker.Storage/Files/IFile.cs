namespace Broker.Storage;

/// <summary>An open file. Reads may run concurrently with a write; there is one writer at a time.</summary>
public interface IFile : IDisposable
{
    long Length { get; }

    /// <summary>Reads up to <c>into.Length</c> bytes; fewer only at the end of the file.</summary>
    int Read(Span<byte> into, long position);

    /// <summary>
    /// Reads past the page cache. The position, the length and the memory must be aligned to 4,096 bytes. Returns
    /// fewer bytes, or none, at the end of the file and after any failure: <see cref="Read"/> reports the cause.
    /// </summary>
    int ReadDirect(Span<byte> into, long position) => 0;

    /// <summary>Whether these bytes are all in the page cache; true if that is unknown.</summary>
    bool IsCached(long from, long to) => true;

    void Write(ReadOnlySpan<byte> bytes, long position);

    /// <summary>Writes the pieces consecutively in one vectored write. A failure may leave any part written.</summary>
    void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position);

    /// <summary>
    /// Writes at the end of the file, past the page cache where that is possible. It needs no alignment. The bytes
    /// still need a flush, and failures are those of a vectored write.
    /// </summary>
    void AppendDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position) => Write(pieces, position);

    /// <summary>Truncates the file or extends it with zeros. Durable after <see cref="FlushWithMetadata"/>.</summary>
    void SetLength(long length);

    /// <summary>fdatasync: flushes the data, and the length if the file has grown.</summary>
    void Flush();

    /// <summary>fsync: flushes the data and all metadata. Required after a truncation.</summary>
    void FlushWithMetadata();

    /// <summary>Advice: starts writing changed pages to the disk. It does not make them durable.</summary>
    void StartWriteBack()
    {
    }

    /// <summary>Advice: drops these bytes from the page cache. Only flushed bytes are actually dropped.</summary>
    void DropCacheBehind(long from, long to);
}
