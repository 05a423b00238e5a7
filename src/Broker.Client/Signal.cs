namespace Broker.Client;

/// <summary>Wakes one loop. A signal that is set while the loop is busy ends its next wait. Thread-safe.</summary>
internal sealed class Signal(TimeProvider clock)
{
    private TaskCompletionSource _set = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Set()
    {
        // A signal that is set already is only read. Without the barrier, the loop could reset it and still miss what
        // the caller wrote before.
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _set).TrySetResult();
    }

    /// <summary>Returns when the signal is set or the timeout passes. The caller then rereads its state.</summary>
    public async ValueTask WaitAsync(TimeSpan timeout, CancellationToken token)
    {
        await _set.Task.WaitAsync(timeout, clock, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        if (_set.Task.IsCompleted)
            Interlocked.Exchange(ref _set, new(TaskCreationOptions.RunContinuationsAsynchronously));
    }
}
