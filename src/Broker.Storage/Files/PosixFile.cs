using Microsoft.Win32.SafeHandles;

namespace Broker.Storage;

internal sealed class PosixFile(SafeFileHandle handle, string path, PortableFlusher? portable = null) : IFile
{
    private readonly FlushGate _flushes = new();

    /// <summary>Whether the handle was opened with O_DIRECT.</summary>
    public bool IsDirect { get; init; }

    /// <summary>Opens the descriptor of a direct append. Null if those are disabled.</summary>
    public Func<string, int>? OpenDirect { get; set; }

    internal HeapPressure Pressure { get; set; } = HeapPressure.OfProcess;

    public long Length => RandomAccess.GetLength(handle);

    public int Read(Span<byte> into, long position)
    {
        int total = 0;
        try
        {
            while (total < into.Length)
            {
                int read = RandomAccess.Read(handle, into[total..], position + total);
                if (read == 0)
                    break;
                total += read;
            }
        }
        catch (Exception error) when (PosixErrors.IsIo(error))
        {
            throw PosixErrors.Translate(error, "read", path);
        }

        return total;
    }

    // O_DIRECT belongs to the descriptor, which the writer shares. Opening another costs little beside a large read.
    public int ReadDirect(Span<byte> into, long position)
    {
        if (portable is not null || Libc.OpenDirectForReading(path) is not (>= 0 and var descriptor))
            return 0;
        using var direct = new SafeFileHandle(descriptor, ownsHandle: true);
        try
        {
            return RandomAccess.Read(direct, into, position);
        }
        catch (Exception error) when (PosixErrors.IsIo(error) || error is ArgumentException)
        {
            return 0;
        }
    }

    public bool IsCached(long from, long to)
    {
        bool isCached = true;
        if (to > from && portable is null)
            WithDescriptor((descriptor, _) => isCached = Libc.IsCached(descriptor, from, to));
        return isCached;
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        try
        {
            RandomAccess.Write(handle, bytes, position);
            portable?.MarkWritten(this);
        }
        catch (Exception error) when (PosixErrors.IsIo(error))
        {
            throw PosixErrors.Translate(error, "write", path);
        }
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        try
        {
            if (pieces.Count == 1)
                RandomAccess.Write(handle, pieces[0].Span, position);
            else
                RandomAccess.Write(handle, pieces, position);
            portable?.MarkWritten(this);
        }
        catch (Exception error) when (PosixErrors.IsIo(error))
        {
            throw PosixErrors.Translate(error, "write", path);
        }
    }

    public void AppendDirect(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        // O_DIRECT belongs to the descriptor, which readers share. This path names the same file even after a rename.
        int opened = -1;
        if (OpenDirect is { } open && DirectAppender.Fits(Pressure))
            WithDescriptor((descriptor, _) => opened = open($"/proc/self/fd/{descriptor}"));
        if (opened >= 0)
        {
            using var direct = new PosixFile(new SafeFileHandle(opened, ownsHandle: true), path);
            if (DirectAppender.TryAppend(this, direct, pieces, position))
                return;
        }

        // If the disk is full or broken, this write or its flush reports it.
        Write(pieces, position);
    }

    public void SetLength(long length)
    {
        try
        {
            RandomAccess.SetLength(handle, length);
            portable?.MarkWritten(this);
        }
        catch (Exception error) when (PosixErrors.IsIo(error))
        {
            throw PosixErrors.Translate(error, "set the length of", path);
        }
    }

    public void Flush() => Flush(IsDirect ? Libc.FdatasyncDirect : Libc.Fdatasync);

    public void FlushWithMetadata() => Flush(Libc.Fsync);

    public void StartWriteBack()
    {
        if (portable is null)
            WithDescriptor(static (descriptor, _) => Libc.StartWriteBack(descriptor));
    }

    public void FlushPortably()
    {
        try
        {
            RandomAccess.FlushToDisk(handle);
        }
        catch (Exception error) when (PosixErrors.IsIo(error))
        {
            throw new FlushFailedException($"flush of {path} failed: {error.Message}");
        }
    }

    public void DropCacheBehind(long from, long to)
    {
        if (to > from && portable is null)
            WithDescriptor((descriptor, _) => Libc.DropCache(descriptor, from, to - from));
    }

    public void Dispose()
    {
        portable?.BeforeClose(this);
        handle.Dispose();
    }

    private void Flush(Action<int, string> onLinux)
    {
        if (portable is null)
            _flushes.Run(static call => call.File.WithDescriptor(call.Flush), (File: this, Flush: onLinux));
        else
            portable.Flush(this);
    }

    private void WithDescriptor(Action<int, string> action)
    {
        bool held = false;
        try
        {
            handle.DangerousAddRef(ref held);
            action((int)handle.DangerousGetHandle(), path);
        }
        finally
        {
            if (held)
                handle.DangerousRelease();
        }
    }
}
