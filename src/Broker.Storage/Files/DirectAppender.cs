namespace Broker.Storage;

/// <summary>
/// Appends to a file with O_DIRECT, through an aligned buffer. The partial pages at both ends go through the page
/// cache, so the file needs no padding, and no page that a reader may have cached is written past the cache. The bytes
/// are written in order. Linux only. Thread-safe.
/// </summary>
internal static class DirectAppender
{
    /// <summary>One for each bulk writer of a large host.</summary>
    private const int MaxBuffers = 64;

    private const int MaxPressure = 1;

    private static readonly StripedPool<Staging> Buffers = new(MaxBuffers);

    /// <summary>Whether the heap can spare the buffers. If not, this frees those unused since the last call.</summary>
    public static bool Fits(HeapPressure pressure)
    {
        if (pressure.Level <= MaxPressure)
            return true;
        Buffers.Trim(static _ => { });
        return false;
    }

    /// <summary>Returns false after any failure, which may leave the first part written.</summary>
    /// <param name="direct">The same file as <paramref name="cached"/>, opened with O_DIRECT.</param>
    public static bool TryAppend(IFile cached, IFile direct, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        Staging staging = Buffers.TryTake() ?? new(AlignedMemory.AllocateHugePages(1));
        try
        {
            Append(cached, direct, staging.Memory.Span, pieces, position);
            return true;
        }
        catch (Exception error) when (error is StorageException or ArgumentException)
        {
            return false;
        }
        finally
        {
            Buffers.TryAdd(staging);
        }
    }

    private static void Append(
        IFile cached, IFile direct, Span<byte> buffer, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        int page = Environment.SystemPageSize;
        ReadOnlySpan<byte> piece = [];
        for (int next = 0; next < pieces.Count || !piece.IsEmpty;)
        {
            int head = (int)(-position & (page - 1));
            int capacity = head > 0 ? head : buffer.Length;
            int filled = 0;
            while (filled < capacity && (next < pieces.Count || !piece.IsEmpty))
            {
                if (piece.IsEmpty)
                    piece = pieces[next++].Span;
                int count = Math.Min(piece.Length, capacity - filled);
                piece[..count].CopyTo(buffer[filled..]);
                piece = piece[count..];
                filled += count;
            }

            int aligned = filled & -page;
            if (aligned > 0)
                direct.Write(buffer[..aligned], position);
            if (aligned < filled)
                cached.Write(buffer[aligned..filled], position + aligned);
            position += filled;
        }
    }

    private sealed record Staging(Memory<byte> Memory);
}
