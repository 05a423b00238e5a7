using Broker.Replication;

namespace Broker.Server.Node;

/// <summary>
/// The background tasks that run concurrently for the life of a broker. None may end before the broker stops: a task
/// that returns or throws ends the broker.
/// </summary>
internal sealed class NodeWork : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _running = [];
    private readonly TaskCompletionSource<Exception> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>For work that starts on demand, and may end.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Completes with the error of the first task that ends.</summary>
    public Task<Exception> Ended => _ended.Task;

    public void Add(Func<CancellationToken, Task> work)
    {
        Task running = WatchAsync(work);
        lock (_running)
            _running.Add(running);
    }

    /// <summary>Returns null on a requested stop, and otherwise the error that ended the broker.</summary>
    public async Task<Exception?> UntilAsync(Task starting, Task<Exception> fatal, CancellationToken stop)
    {
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = stop.Register(() => told.TrySetResult());
        Task first = await Waiting.FirstAsync(starting, fatal, _ended.Task, told.Task);
        if (first == starting && starting.IsCompletedSuccessfully)
            first = await Waiting.FirstAsync(fatal, _ended.Task, told.Task);

        if (first == fatal)
            return await fatal;
        if (first == _ended.Task)
            return await _ended.Task;
        return first == starting && !stop.IsCancellationRequested ? starting.Exception?.InnerException : null;
    }

    /// <summary>Cancels all tasks and waits for them.</summary>
    public async Task StopAsync()
    {
        _stopping.Cancel();
        Task[] running;
        lock (_running)
            running = [.. _running];
        await Waiting.AllAsync(running);
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private async Task WatchAsync(Func<CancellationToken, Task> work)
    {
        try
        {
            await work(_stopping.Token);
            if (!_stopping.IsCancellationRequested)
                _ended.TrySetResult(new InvalidOperationException("A broker component stopped unexpectedly."));
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The expected way to stop.
        }
        catch (Exception failure)
        {
            _ended.TrySetResult(failure);
        }
    }
}
