using Broker.Protocol;
using Broker.Storage;

namespace Broker.Server.Network.Frames;

/// <summary>
/// An encoded response with its length prefix. It holds the buffers that its segments refer to until it is sent, so
/// fetched records are not copied into it. Instances are pooled.
/// </summary>
internal sealed class ResponseFrame
{
    private const int MaxReusedSegments = 512;

    private readonly ResponsePool _pool;
    private readonly List<SharedBuffer> _held = new(1);
    private IDisposable? _lease;
    private MemoryBudget? _budget;

    internal ResponseFrame(ResponsePool pool) => _pool = pool;

    /// <summary>Encodes the response, once per use of the frame.</summary>
    public ProtocolWriter Writer { get; } = new();

    public int Length => (int)Writer.Length;

    public IReadOnlyList<ReadOnlyMemory<byte>> Segments => Writer.Segments;

    /// <summary>Takes over the caller's reference to a buffer.</summary>
    public void Hold(SharedBuffer buffer) => _held.Add(buffer);

    /// <summary>Takes over the lease that accounts for the response's memory.</summary>
    public void Hold(IDisposable lease, long reserved) => (_lease, Reserved) = (lease, reserved);

    internal long Reserved { get; private set; }

    /// <summary>Takes over a reservation, which is released with the response.</summary>
    internal void Hold(MemoryBudget budget, long reserved) => (_budget, Reserved) = (budget, reserved);

    /// <summary>Call once the response is sent or dropped.</summary>
    public void Release()
    {
        foreach (SharedBuffer buffer in _held)
            buffer.Release();

        _held.Clear();
        bool isReusable = Segments.Count <= MaxReusedSegments;
        Writer.Reset();
        _lease?.Dispose();
        _lease = null;
        _budget?.Release(Reserved);
        (_budget, Reserved) = (null, 0);
        if (isReusable)
            _pool.Return(this);
        else
            Writer.Dispose();
    }
}
