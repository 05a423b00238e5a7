namespace Broker.Workflows.Migration.Copying;

/// <summary>Limits the bytes per second of all lanes together. Thread-safe.</summary>
/// <param name="bytesPerSecond">Null for no limit.</param>
internal sealed class CopyThrottle(long? bytesPerSecond, TimeProvider clock)
{
    private readonly Lock _gate = new();
    private readonly long _began = clock.GetTimestamp();
    private TimeSpan _paidUntil;

    /// <summary>A fetch of this size takes a quarter of a second.</summary>
    public long Burst => bytesPerSecond / 4 ?? long.MaxValue;

    public Task WaitAsync(long bytes, CancellationToken token)
    {
        if (bytesPerSecond is not { } rate || bytes == 0)
            return Task.CompletedTask;
        lock (_gate)
        {
            TimeSpan now = clock.GetElapsedTime(_began);
            _paidUntil = (_paidUntil > now ? _paidUntil : now) + TimeSpan.FromSeconds((double)bytes / rate);
            return Task.Delay(_paidUntil - now, clock, token);
        }
    }
}
