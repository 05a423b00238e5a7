using System.Net.Sockets;

namespace Broker.Replication;

/// <summary>A timerfd on the <see cref="SocketPoller"/>. Missed periods cause one callback. Thread-safe.</summary>
internal sealed class PolledTimer : ITimer, IPolled
{
    private const int MonotonicClock = 1;
    private const int NonBlocking = 0x800;

    /// <summary>Keeps the descriptor open during a system call.</summary>
    private readonly Lock _gate = new();
    private readonly SocketPoller _poller = SocketPoller.Shared;
    private readonly SendOrPostCallback _callback;
    private readonly object? _state;
    private readonly int _descriptor = LinuxCalls.TimerCreate(MonotonicClock, NonBlocking | LinuxCalls.CloseOnExec);
    private readonly long _key;
    private bool _isDisposed;

    /// <exception cref="SocketException">The kernel cannot create or watch another descriptor.</exception>
    public PolledTimer(SendOrPostCallback callback, object? state)
    {
        (_callback, _state) = (callback, state);
        if (_descriptor < 0)
            throw new SocketException((int)SocketError.TooManyOpenSockets);

        try
        {
            _key = _poller.Add(_descriptor, this);
        }
        catch (SocketException)
        {
            _ = LinuxCalls.Close(_descriptor);
            throw;
        }
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        // struct itimerspec: the period and the first expiry. Zero turns each off.
        Span<long> times = stackalloc long[4];
        (times[0], times[1]) = Split(Math.Max(period.Ticks, 0));
        (times[2], times[3]) = Split(dueTime == Timeout.InfiniteTimeSpan ? 0 : Math.Max(dueTime.Ticks, 1));
        lock (_gate)
            return !_isDisposed && LinuxCalls.TimerSet(_descriptor, 0, ref times[0], 0) == 0;
    }

    public void Notify(bool isReadable, bool isWritable, bool hasEnded)
    {
        long expirations = 0;
        lock (_gate)
        {
            if (_isDisposed || LinuxCalls.Read(_descriptor, ref expirations, sizeof(long)) < 0)
                return;
        }

        RunQueue.Post(_callback, _state);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;

            _isDisposed = true;
            _poller.Remove(_descriptor, _key);
            _ = LinuxCalls.Close(_descriptor);
        }
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private static (long Seconds, long Nanoseconds) Split(long ticks) =>
        (ticks / TimeSpan.TicksPerSecond, ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick);
}
