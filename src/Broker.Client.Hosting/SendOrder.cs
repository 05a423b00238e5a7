namespace Broker.Client.Hosting;

/// <summary>
/// Lets sends reach their producer in call order. A send enters its middleware only once the earlier ones have passed
/// theirs, because the middleware might otherwise hold something that they need. Thread-safe.
/// </summary>
internal sealed class SendOrder
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    private readonly AsyncLocal<bool> _isInMiddleware = new();
    private Task _last = Task.CompletedTask;

    /// <summary>Completes when the earlier sends have reached the producer, or have failed.</summary>
    public Task WhenPlaced() => _isInMiddleware.Value ? Task.CompletedTask : Volatile.Read(ref _last);

    /// <summary>For a disposal or abort, which has no token, and must not hang with a middleware.</summary>
    public async Task DrainAsync() =>
        await WhenPlaced().WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <param name="send">Calls its argument when its records have their place in the producer.</param>
    public async Task RunAsync(Func<Action, Task> send, CancellationToken token)
    {
        // A send that the middleware makes itself must not wait for the one that it is part of.
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task earlier = _isInMiddleware.Value ? Task.CompletedTask : Interlocked.Exchange(ref _last, done.Task);
        _isInMiddleware.Value = true;
        try
        {
            await earlier.WaitAsync(token).ConfigureAwait(false);
            await send(() => done.TrySetResult()).ConfigureAwait(false);
        }
        finally
        {
            if (!done.Task.IsCompleted)
                _ = earlier.ContinueWith(_ => done.TrySetResult(), TaskScheduler.Default);
        }
    }
}
