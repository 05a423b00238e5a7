namespace Broker.Server.Network.Tunnels;

internal static class TunnelReads
{
    /// <summary>Unlike <c>ReadExactlyAsync</c>, it resumes in the caller's context, as simulation needs.</summary>
    /// <exception cref="EndOfStreamException">The other end has closed the tunnel.</exception>
    public static async Task<byte[]> ReadBytesAsync(this Stream tunnel, int count, CancellationToken token)
    {
        byte[] bytes = new byte[count];
        for (int filled = 0; filled < count;)
        {
            int read = await tunnel.ReadAsync(bytes.AsMemory(filled), token);
            filled += read > 0 ? read : throw new EndOfStreamException("the connection is closed");
        }

        return bytes;
    }
}
