namespace Broker.Client.Producing;

/// <summary>
/// A request that batches wait for, such as one for metadata. It is repeated in the background with its own backoff, so
/// that it delays neither other batches nor other steps. Only the sender's loop calls it.
/// </summary>
internal sealed class BackgroundStep(ClientOptions options, BatchQueues queues, Func<CancellationToken, Task> step)
{
    private Backoff _backoff = new(options);
    private volatile bool _isRunning;
    private bool _wasRunning;
    private long _endedAt;
    private TimeSpan _pause;
    private int _waiting;

    /// <summary>Call it before planning, so that a plan from before the step's result does not repeat it.</summary>
    public void BeginPlan() => _wasRunning = _isRunning;

    /// <summary>Starts the step if it is due. Returns the time at which to call again.</summary>
    /// <param name="waiting">How many partitions need it. A new one does not inherit the others' backoff.</param>
    public long Poll(int waiting, CancellationToken token)
    {
        if (waiting > _waiting)
            (_backoff, _pause) = (new Backoff(options), _pause < options.RetryBackoff ? _pause : options.RetryBackoff);
        _waiting = waiting;
        if (waiting == 0 || _wasRunning)
            return long.MaxValue;
        long due = _endedAt + Deadlines.Ticks(options, _pause);
        if (!Deadlines.HasPassed(options, due))
            return due;
        (_isRunning, _pause) = (true, _backoff.Next());
        _ = RunAsync(token);
        return long.MaxValue;
    }

    private async Task RunAsync(CancellationToken token)
    {
        try
        {
            await step(token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            options.ReportWait("the cluster", e.Message);
            queues.Blocked(e, isFinal: !Retriable.Is(e));
        }

        _endedAt = options.Clock.GetTimestamp();
        _isRunning = false;
        queues.Wake();
    }
}
