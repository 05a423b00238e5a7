namespace Broker.Client.Hosting;

/// <summary>Lets sends reach their producer in call order, however long their middleware takes. Thread-safe.</summary>
internal sealed class SendOrder
{
    private readonly AsyncLocal<bool> _isInMiddleware = new();
    private Task _last = Task.CompletedTask;

    /// <summary>Call it from the async method that runs the middleware, before its first await.</summary>
    public Turn Take()
    {
        // A send that the middleware makes itself must not wait for the one that it is part of.
        if (_isInMiddleware.Value)
            return new(Task.CompletedTask, new());
        _isInMiddleware.Value = true;
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return new(Interlocked.Exchange(ref _last, done.Task), done);
    }

    /// <summary>One call's place. Disposing it gives that up, if the call has not sent anything.</summary>
    internal sealed class Turn(Task earlier, TaskCompletionSource done) : IDisposable
    {
        /// <param name="send">Takes its place in the producer before it returns.</param>
        public async Task SendAsync(Func<Task> send, CancellationToken token)
        {
            await earlier.WaitAsync(token).ConfigureAwait(false);
            Task sent = send();
            done.TrySetResult();
            await sent.ConfigureAwait(false);
        }

        public void Dispose()
        {
            if (!done.Task.IsCompleted)
                _ = earlier.ContinueWith(_ => done.TrySetResult(), TaskScheduler.Default);
        }
    }
}
