namespace Broker.Client.Hosting.Processing;

/// <summary>Spaces calls evenly at a rate, which may be below one per second. Thread-safe.</summary>
internal sealed class RateGate(double? perSecond, TimeProvider clock)
{
    // Timers fire late. Catching up by this much keeps high rates accurate without a burst after an idle period.
    private const double CatchUpSeconds = 0.02;

    private readonly Lock _lock = new();
    private readonly long _start = clock.GetTimestamp();
    private double _next;

    public Task WaitAsync(CancellationToken token)
    {
        if (perSecond is not { } rate)
            return Task.CompletedTask;
        lock (_lock)
        {
            double now = clock.GetElapsedTime(_start).TotalSeconds;
            double due = Math.Max(_next, now - CatchUpSeconds);
            _next = due + (1 / rate);
            return due <= now ? Task.CompletedTask : Task.Delay(TimeSpan.FromSeconds(due - now), clock, token);
        }
    }
}
