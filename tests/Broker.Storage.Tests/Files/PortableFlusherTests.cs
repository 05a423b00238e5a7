using Xunit;

namespace Broker.Storage.Tests;

public sealed class PortableFlusherTests
{
    [Fact]
    public void Only_files_written_since_their_last_flush_are_flushed()
    {
        List<IFile> flushed = [];
        var flusher = new PortableFlusher(flushed.Add);
        using IFile written = Open(flusher), clean = Open(flusher), closed = Open(flusher);
        clean.Write("a"u8, 0);
        clean.Flush();
        closed.SetLength(5);
        closed.Dispose();
        written.Write([new byte[1], new byte[2]], 0);
        flusher.FlushAll();
        flusher.FlushAll();
        Assert.Equal([clean, closed, written], flushed);
    }

    [Fact]
    public void A_write_during_a_flush_is_flushed_again()
    {
        int flushes = 0;
        var flusher = new PortableFlusher(flushing =>
        {
            if (++flushes == 1)
                flushing.Write("b"u8, 1);
        });
        using IFile file = Open(flusher);
        file.Write("a"u8, 0);
        file.Flush();
        flusher.FlushAll();
        Assert.Equal(2, flushes);
    }

    [Fact]
    public void A_flush_that_failed_on_close_fails_the_next_flush()
    {
        var flusher = new PortableFlusher(_ => throw new FlushFailedException("I/O error"));
        using (IFile file = Open(flusher))
            file.Write("a"u8, 0);
        Assert.Throws<FlushFailedException>(flusher.FlushAll);
    }

    private static PosixFile Open(PortableFlusher flusher)
    {
        string path = Path.GetTempFileName();
        return new(File.OpenHandle(path, access: FileAccess.Write, options: FileOptions.DeleteOnClose), path, flusher);
    }
}
