namespace Broker.Chaos.Programs.Traffic;

/// <summary>
/// Holds back the program's messages at some moments, and those after them on their connections, until it is disposed.
/// Thread-safe.
/// </summary>
/// <param name="isOnce">Whether it holds only the first such message.</param>
internal sealed class Trap(Moment moments, bool isOnce) : IDisposable
{
    private readonly TaskCompletionSource<Exchange> _caught = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The first message that was held back, or null if there is none yet.</summary>
    public Exchange? First => _caught.Task.IsCompleted ? _caught.Task.Result : null;

    public bool IsReleased => _released.Task.IsCompleted;

    /// <summary>Returns <see cref="First"/> when there is one, the time is over or the token is cancelled.</summary>
    public async Task<Exchange?> WaitAsync(TimeSpan timeout, CancellationToken token)
    {
        await ((Task)_caught.Task).WaitAsync(timeout, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return First;
    }

    /// <summary>Completes when the message may be delivered.</summary>
    public Task PassAsync(Exchange exchange, Moment moment)
    {
        if ((moment & moments) == 0 || IsReleased)
            return Task.CompletedTask;
        return _caught.TrySetResult(exchange) || !isOnce ? _released.Task : Task.CompletedTask;
    }

    public void Dispose() => _released.TrySetResult();
}
