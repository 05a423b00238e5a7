using System.Buffers;

namespace Broker.Client.Connections;

/// <summary>The pooled bytes of a fetch response, shared by its partitions. It starts with one reference.</summary>
internal sealed class ResponseBuffer(byte[]? rented)
{
    private int _references = 1;

    public ResponseBuffer Retain()
    {
        Interlocked.Increment(ref _references);
        return this;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0 && rented is not null)
            ArrayPool<byte>.Shared.Return(rented);
    }
}
