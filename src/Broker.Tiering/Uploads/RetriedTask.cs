namespace Broker.Tiering.Uploads;

/// <summary>Runs one attempt of recurring work at a time, and backs off after failures. One caller at a time.</summary>
/// <param name="failed">Gets each failure, and whether it is the first since the last success.</param>
internal sealed class RetriedTask(TimeProvider time, Action<Exception, bool> failed)
{
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    private volatile int _failures;
    private volatile string? _error;
    private long _endedAt;
    private bool _hasRun;

    /// <summary>The latest attempt. Never faults.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    public bool IsFailing => _failures > 0;

    /// <summary>Why the latest attempt that has ended failed, or null.</summary>
    public string? Error => _error;

    private TimeSpan Backoff => _failures == 0
        ? TimeSpan.Zero
        : TimeSpan.FromTicks(Math.Min(MinBackoff.Ticks << Math.Min(_failures - 1, 16), MaxBackoff.Ticks));

    /// <summary>Whether no attempt is running, and the backoff and a pause since the last have passed.</summary>
    public bool IsReady(TimeSpan pause = default) => Running.IsCompleted
        && (!_hasRun || time.GetElapsedTime(_endedAt) >= (IsFailing ? Backoff : pause));

    public void Start(Func<CancellationToken, Task> attempt, CancellationToken cancellation) =>
        Running = RunAsync(attempt, cancellation);

    private async Task RunAsync(Func<CancellationToken, Task> attempt, CancellationToken cancellation)
    {
        try
        {
            await attempt(cancellation);
            (_failures, _error) = (0, null);
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            // The leadership or the broker has ended.
        }
        catch (Exception failure)
        {
            _failures++;
            _error = failure.Message;
            failed(failure, _failures == 1);
        }

        (_endedAt, _hasRun) = (time.GetTimestamp(), true);
    }
}
