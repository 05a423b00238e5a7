using Broker.Client.Producing;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.Client.Hosting.Processing;

/// <summary>Makes one handler's calls, within its CallTimeout. Thread-safe.</summary>
internal sealed class TimedCalls(TimeSpan? timeout, TimeProvider clock)
{
    /// <summary>Beyond this many, a call that ignores its token keeps its slot, so that they cannot pile up.</summary>
    private const int MaxAbandoned = 256;

    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing;

    private static readonly TimeSpan CancellationGrace = TimeSpan.FromSeconds(1);

    private int _abandoned;

    /// <summary>Waits also for the records that the call sends. Disposes the scope when the call ends.</summary>
    /// <exception cref="TimeoutException">The call took too long. It may still be running.</exception>
    /// <param name="own">Replaces the handler's timeout.</param>
    public Task RunAsync(
        AsyncServiceScope scope, Func<IServiceProvider, CancellationToken, Task> handle, CancellationToken token,
        TimeSpan? own = null, CallOutput? output = null)
    {
        return (own ?? timeout) is { } limit ? RunAsync(CallAsync, limit, token) : CallAsync(token);

        async Task CallAsync(CancellationToken cancel)
        {
            await PostedRecords.RunAsync(() => handle(scope.ServiceProvider, cancel), scope, cancel, output)
                .ConfigureAwait(false);

            // The handler may have caught the cancellation, and returned with its work unfinished.
            cancel.ThrowIfCancellationRequested();
        }
    }

    private async Task RunAsync(Func<CancellationToken, Task> call, TimeSpan limit, CancellationToken token)
    {
        // A separate task, because the handler may block its thread.
        var cancel = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task running = Task.Run(() => call(cancel.Token), CancellationToken.None);
        await running.WaitAsync(limit, clock, CancellationToken.None).ConfigureAwait(Quietly);
        if (running.IsCompleted)
        {
            cancel.Dispose();
            await running.ConfigureAwait(false);
            return;
        }

        // Even a call that now returns has failed: it may have stopped halfway because of its token.
        bool mayAbandon = Interlocked.Increment(ref _abandoned) <= MaxAbandoned;
        await CancelAsync(running, cancel)
            .WaitAsync(mayAbandon ? CancellationGrace : Timeout.InfiniteTimeSpan, clock, CancellationToken.None)
            .ConfigureAwait(Quietly);
        throw new TimeoutException($"the handler exceeded its CallTimeout of {limit}");
    }

    private async Task CancelAsync(Task running, CancellationTokenSource cancel)
    {
        await Task.WhenAll(cancel.CancelAsync(), running).ConfigureAwait(Quietly);
        cancel.Dispose();
        Interlocked.Decrement(ref _abandoned);
    }
}
