using Broker.Server.Timing;

namespace Broker.Server.Network.Frames;

/// <summary>One connection's share of the request memory. That memory's lock guards the waiting state.</summary>
internal sealed class RequestAccount(RequestMemory memory, Action abort)
{
    private readonly Wake _waitEnded = new();
    private long _received;
    private long _held;
    private volatile bool _isReceiving;
    private bool _isGranted;

    /// <summary>Bytes of requests that are being received or handled.</summary>
    internal long Held => Volatile.Read(ref _held);

    /// <summary>The part of <see cref="Held"/> that it got by overtaking a large request.</summary>
    internal long Overtaking
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The bytes that it is waiting for; 0 if it is not waiting.</summary>
    internal int Wanted { get; set; }

    internal bool IsClosed { get; set; }

    /// <summary>
    /// Its index in the memory's list of accounts; negative before its first request and once closed.
    /// </summary>
    internal int Place { get; set; } = -1;

    /// <summary>Whether it has reserved memory for a frame that is not fully received.</summary>
    internal bool IsReceiving
    {
        get => _isReceiving;
        set => _isReceiving = value;
    }

    internal long ReceivedAtLastLook { get; set; }

    internal long Received => Volatile.Read(ref _received);

    /// <summary>Waits until the bytes are granted. Returns false, with nothing reserved, if closed first.</summary>
    public async ValueTask<bool> TakeAsync(int bytes)
    {
        if (memory.TryTake(this, bytes))
            return true;

        await _waitEnded.WaitAsync();
        return _isGranted;
    }

    public void Give(int bytes) => memory.Give(this, bytes);

    /// <summary>Records received bytes of the current frame.</summary>
    public void Progress(int bytes) => Volatile.Write(ref _received, _received + bytes);

    /// <summary>Records that the frame for which memory was reserved is no longer being received.</summary>
    public void FrameComplete() => _isReceiving = false;

    /// <summary>Ends any wait. Reserved memory stays reserved until it is released.</summary>
    public void Close() => memory.Close(this);

    internal void Hold(int bytes) => Interlocked.Add(ref _held, bytes);

    internal void EndWait(bool isGranted)
    {
        (Wanted, _isGranted) = (0, isGranted);
        _waitEnded.Set();
    }

    /// <summary>Aborts a connection that reserved memory for a frame and stalls while other connections wait.</summary>
    internal void Evict() => abort();
}
