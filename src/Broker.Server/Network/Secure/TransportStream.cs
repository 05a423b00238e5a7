using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Broker.Replication;

namespace Broker.Server.Network.Secure;

/// <summary>A client transport as an asynchronous stream. Aborting the transport cancels its operations.</summary>
internal sealed class TransportStream(IClientTransport transport) : DuplexStream
{
    private readonly List<ArraySegment<byte>> _segment = [default];

    public override void Expect(int bytes) => transport.Expect(bytes);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default) =>
        transport.ReceiveAsync(buffer);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
    {
        _segment[0] = MemoryMarshal.TryGetArray(buffer, out ArraySegment<byte> array) ? array : buffer.ToArray();
        await transport.SendAsync(_segment);
        _segment[0] = default;
    }
}
