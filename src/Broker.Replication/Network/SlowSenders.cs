using System.Collections.Concurrent;

namespace Broker.Replication;

/// <summary>
/// Periodically wakes the sockets that wait for many bytes, so that they read the few that have arrived. A slow
/// sender's progress thus reaches the timeouts above the socket. One timer serves all sockets, and runs only while some
/// wait. Thread-safe.
/// </summary>
internal sealed class SlowSenders
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<ReceiveWatermark> _waiting = new();
    private readonly ITimer _timer;
    private int _isScheduled;

    public SlowSenders(TimeProvider time) =>
        _timer = time.CreateTimer(_ => WakeAll(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Calls <see cref="ReceiveWatermark.Expire"/> once, within the interval.</summary>
    public void Add(ReceiveWatermark watermark)
    {
        _waiting.Enqueue(watermark);
        if (Interlocked.Exchange(ref _isScheduled, 1) == 0)
            _timer.Change(Interval, Timeout.InfiniteTimeSpan);
    }

    private void WakeAll()
    {
        // A socket that is added from here on schedules the next round.
        Interlocked.Exchange(ref _isScheduled, 0);
        for (int left = _waiting.Count; left > 0 && _waiting.TryDequeue(out ReceiveWatermark? watermark); left--)
            watermark.Expire();
    }
}
