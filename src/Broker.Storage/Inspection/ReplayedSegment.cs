namespace Broker.Storage.Inspection;

/// <summary>A read-only view of a segment as it will be after recovery has repeated some writes.</summary>
/// <param name="writes">In the order of their positions.</param>
/// <param name="maxLength">Where recovery will truncate the file.</param>
internal sealed class ReplayedSegment(
    IFile file, (long Position, ReadOnlyMemory<byte> Bytes)[] writes, long maxLength = long.MaxValue) : IFile
{
    public long Length =>
        Math.Min(maxLength, Math.Max(file.Length, writes is [.., var last] ? last.Position + last.Bytes.Length : 0));

    public int Read(Span<byte> into, long position)
    {
        into = into[..(int)Math.Clamp(maxLength - position, 0, into.Length)];
        int read = file.Read(into, position);
        foreach ((long start, ReadOnlyMemory<byte> bytes) in writes)
        {
            long from = Math.Max(start, position), to = Math.Min(start + bytes.Length, position + into.Length);
            if (from >= to)
                continue;
            bytes.Span[(int)(from - start)..(int)(to - start)].CopyTo(into[(int)(from - position)..]);
            read = Math.Max(read, (int)(to - position));
        }

        return read;
    }

    public void Write(ReadOnlySpan<byte> bytes, long position) => throw new NotSupportedException();

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position) => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Flush() => throw new NotSupportedException();

    public void FlushWithMetadata() => throw new NotSupportedException();

    public void DropCacheBehind(long from, long to) => file.DropCacheBehind(from, to);

    public void Dispose() => file.Dispose();
}
