namespace Broker.Chaos.Programs.Traffic;

/// <summary>
/// Holds back the program's messages at some moments, and those after them on their connections, until it is disposed.
/// Thread-safe.
/// </summary>
/// <param name="isOnce">Whether it holds only the first such message.</param>
/// <param name="onCaught">Runs at once for the first message, and never after the trap is disposed.</param>
/// <param name="instance">Null for all instances.</param>
internal sealed class Trap(Moment moments, bool isOnce, Action<Exchange>? onCaught = null, int? instance = null)
    : IDisposable
{
    private readonly Lock _gate = new();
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
        lock (_gate)
        {
            if ((moment & moments) == 0 || IsReleased || (instance is not null && instance != exchange.Instance))
                return Task.CompletedTask;
            if (First is null)
                onCaught?.Invoke(exchange);
            return _caught.TrySetResult(exchange) || !isOnce ? _released.Task : Task.CompletedTask;
        }
    }

    public void Dispose()
    {
        lock (_gate)
            _released.TrySetResult();
    }
}
