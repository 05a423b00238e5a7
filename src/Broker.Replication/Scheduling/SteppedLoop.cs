namespace Broker.Replication;

/// <summary>
/// Runs background work that may block in steps, with pauses between them. Nothing runs before the first signal, so a
/// step never sees an owner that is still being constructed. All members: any thread.
/// </summary>
internal sealed class SteppedLoop : IDisposable
{
    /// <summary>A timer rounds a shorter pause down to none, and refuses one of months.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromDays(1);

    private readonly Func<TimeSpan> _step;
    private readonly Action<Exception> _fatal;
    private readonly ILoop _loop;
    private readonly ITimer _timer;
    private volatile bool _isDisposed;

    /// <param name="step">
    /// Does some work if any is due, and returns the pause after it: zero, or infinite to wait for a signal. It may be
    /// called earlier.
    /// </param>
    public SteppedLoop(
        string name, IScheduler scheduler, TimeProvider time, Func<TimeSpan> step, Action<Exception> fatal)
    {
        (_step, _fatal) = (step, fatal);
        _loop = scheduler.CreateLoop(name, LoopKind.Disk, Round);
        _timer = time.CreateTimer(_ => Signal(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Signal() => _loop.Signal();

    public void SignalAfter(TimeSpan pause)
    {
        if (pause != Timeout.InfiniteTimeSpan)
            pause = TimeSpan.FromTicks(Math.Clamp(pause.Ticks, MinPause.Ticks, MaxPause.Ticks));
        _timer.Change(pause, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Ends the loop after the current step. Does not wait for that, because its disk may hang.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _loop.Dispose();
        _timer.Dispose();
    }

    private void Round()
    {
        try
        {
            TimeSpan pause = TimeSpan.Zero;
            while (pause == TimeSpan.Zero && !_isDisposed)
                pause = _step();
            if (!_isDisposed)
                SignalAfter(pause);
        }
        catch (ObjectDisposedException) when (_isDisposed)
        {
            // The broker has stopped, and closed the files under the last step.
        }
        catch (Exception failure)
        {
            _fatal(failure);
        }
    }
}
