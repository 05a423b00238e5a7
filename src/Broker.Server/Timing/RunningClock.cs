namespace Broker.Server.Timing;

/// <summary>
/// A monotonic clock that skips stalls of this process, during which it could not have received a heartbeat. Its owner
/// reads it regularly, one thread at a time.
/// </summary>
/// <param name="longestStep">The most that the clock advances between two readings.</param>
internal sealed class RunningClock(TimeProvider time, TimeSpan longestStep)
{
    private long _lastReading = time.GetTimestamp();
    private TimeSpan _elapsed;

    public TimeSpan Read()
    {
        long now = time.GetTimestamp();
        TimeSpan step = time.GetElapsedTime(_lastReading, now);
        _lastReading = now;
        return _elapsed += step < longestStep ? step : longestStep;
    }
}
