using Broker.Storage;

namespace Broker.Replication.Tests.Hosting;

internal sealed class FaultyFile(FaultyFileSystem system, IFile inner, string path) : IFile
{
    public long Length => inner.Length;

    public int Read(Span<byte> into, long position) => inner.Read(into, position);

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        byte[] copy = bytes.ToArray();
        system.Do(() =>
        {
            RefuseWrite();
            inner.Write(copy, position);
        });
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position) => system.Do(() =>
    {
        RefuseWrite();
        inner.Write(pieces, position);
    });

    public void SetLength(long length) => system.Do(() => inner.SetLength(length));

    public void Flush() => system.Do(() =>
    {
        system.BeforeFlush?.Invoke(path);
        system.RefuseFlush();
        inner.Flush();
    });

    public void FlushWithMetadata() => system.Do(() =>
    {
        system.BeforeFlush?.Invoke(path);
        system.RefuseFlush();
        inner.FlushWithMetadata();
    });

    public void DropCacheBehind(long from, long to) => inner.DropCacheBehind(from, to);

    public void Dispose() => inner.Dispose();

    private void RefuseWrite()
    {
        if (path.EndsWith(".log", StringComparison.Ordinal) && system.IsFull)
            throw new StorageFullException("the disk was made full");
    }
}
