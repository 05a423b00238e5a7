using System.Buffers;
using System.Threading.Channels;
using Broker.Replication;

namespace Broker.Server.Network.Tunnels;

/// <summary>
/// One end of a connection within this process. One read and one write may run at a time; any thread may dispose it.
/// </summary>
internal sealed class InProcessStream(Channel<ArraySegment<byte>> incoming, Channel<ArraySegment<byte>> outgoing)
    : DuplexStream
{
    private const int ChunkBytes = 64 << 10;
    private const int BufferedChunks = 16;

    private ArraySegment<byte> _unread;

    public static (Stream Near, Stream Far) CreatePair()
    {
        var there = Channel.CreateBounded<ArraySegment<byte>>(BufferedChunks);
        var back = Channel.CreateBounded<ArraySegment<byte>>(BufferedChunks);
        return (new InProcessStream(back, there), new InProcessStream(there, back));
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default)
    {
        while (_unread.Count == 0 && !incoming.Reader.TryRead(out _unread))
        {
            if (!await incoming.Reader.WaitToReadAsync(token))
                return 0;
        }

        int count = Math.Min(buffer.Length, _unread.Count);
        _unread.AsMemory(0, count).CopyTo(buffer);
        _unread = _unread[count..];
        if (_unread.Count == 0)
            ArrayPool<byte>.Shared.Return(_unread.Array!);
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
    {
        while (!buffer.IsEmpty)
        {
            int count = Math.Min(buffer.Length, ChunkBytes);
            var chunk = new ArraySegment<byte>(ArrayPool<byte>.Shared.Rent(count), 0, count);
            buffer[..count].CopyTo(chunk);
            buffer = buffer[count..];
            while (!outgoing.Writer.TryWrite(chunk))
            {
                if (!await outgoing.Writer.WaitToWriteAsync(token))
                    throw new IOException("the connection is closed");
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        incoming.Writer.TryComplete();
        outgoing.Writer.TryComplete();
        base.Dispose(disposing);
    }
}
