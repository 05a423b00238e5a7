using Microsoft.Win32.SafeHandles;

namespace Broker.Storage;

/// <summary>
/// Appends to a file with O_DIRECT, through an aligned buffer. The partial pages at both ends go through the page
/// cache, so the file needs no padding, and no page that a reader may have cached is written past the cache. The bytes
/// are written in order. Linux only. Thread-safe.
/// </summary>
internal static class DirectAppender
{
    /// <summary>One for each disk loop of a large host.</summary>
    private const int MaxBuffers = 16;

    private static readonly StripedPool<Staging> Buffers = new(MaxBuffers);

    /// <summary>Returns false after any failure, which may leave the first part written.</summary>
    /// <param name="open">Returns an O_DIRECT descriptor for a path, or −1.</param>
    public static bool TryAppend(
        SafeFileHandle file, Func<string, int> open, IReadOnlyList<ReadOnlyMemory<byte>> pieces, long position)
    {
        // O_DIRECT belongs to the descriptor, which readers share. This path names the same file even after a rename.
        if (open($"/proc/self/fd/{file.DangerousGetHandle()}") is not (>= 0 and var descriptor))
            return false;

        using var direct = new SafeFileHandle(descriptor, ownsHandle: true);
        Staging staging = Buffers.TryTake() ?? new(AlignedMemory.AllocateHugePage());
        try
        {
            Append(file, direct, staging.Memory.Span, pieces, position);
            return true;
        }
        catch (Exception error) when (PosixErrors.IsIo(error) || error is ArgumentException)
        {
            return false;
        }
        finally
        {
            Buffers.TryAdd(staging);
        }
    }

    private static void Append(
        SafeFileHandle cached, SafeFileHandle direct, Span<byte> buffer, IReadOnlyList<ReadOnlyMemory<byte>> pieces,
        long position)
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
                RandomAccess.Write(direct, buffer[..aligned], position);
            if (aligned < filled)
                RandomAccess.Write(cached, buffer[aligned..filled], position + aligned);
            position += filled;
        }
    }

    private sealed record Staging(Memory<byte> Memory);
}
