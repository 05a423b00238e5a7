using System.Buffers;

namespace Broker.Model;

/// <summary>Writes many slices to a stream in few calls, since a TLS stream makes a record of each call.</summary>
internal static class GatheredWrites
{
    private const int BufferBytes = 64 << 10;

    public static async ValueTask WriteAsync(Stream stream, IEnumerable<ReadOnlyMemory<byte>> slices)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        int filled = 0;
        foreach (ReadOnlyMemory<byte> slice in slices)
        {
            if (filled > 0 && filled + slice.Length > BufferBytes)
            {
                await stream.WriteAsync(buffer.AsMemory(0, filled)).ConfigureAwait(false);
                filled = 0;
            }

            if (slice.TryCopyTo(buffer.AsMemory(filled..BufferBytes)))
                filled += slice.Length;
            else
                await stream.WriteAsync(slice).ConfigureAwait(false);
        }

        if (filled > 0)
            await stream.WriteAsync(buffer.AsMemory(0, filled)).ConfigureAwait(false);
        ArrayPool<byte>.Shared.Return(buffer);
    }
}
