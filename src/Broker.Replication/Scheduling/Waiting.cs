using System.Runtime.ExceptionServices;

namespace Broker.Replication;

/// <summary>
/// Replacements for the framework's WaitAsync, WhenAny and WhenAll, which continue on the thread pool if the task
/// completes asynchronously. These continue in the caller's context, as a plain await does, and so keep a simulated
/// broker on its single thread.
/// </summary>
public static class Waiting
{
    /// <summary>Waits for the task, or until the token is cancelled.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled first; the task keeps running.</exception>
    public static async Task OrCancelledAsync(this Task task, CancellationToken token)
    {
        if (token.CanBeCanceled && !task.IsCompleted)
        {
            TaskCompletionSource<Task> first = NewRace();
            using (token.UnsafeRegister(static over => ((TaskCompletionSource<Task>)over!).TrySetResult(null!), first))
            {
                _ = EnterAsync(task, first);
                await first.Task;
            }

            if (!task.IsCompleted)
                token.ThrowIfCancellationRequested();
        }

        await task;
    }

    /// <inheritdoc cref="OrCancelledAsync(Task, CancellationToken)"/>
    public static async Task<T> OrCancelledAsync<T>(this Task<T> task, CancellationToken token)
    {
        await OrCancelledAsync((Task)task, token);
        return await task;
    }

    /// <summary>Returns false if the task does not complete within the timeout.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public static async Task<bool> WithinAsync(
        this Task task, TimeSpan patience, TimeProvider time, CancellationToken token)
    {
        using var expiry = new CancellationTokenSource(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, token);
        try
        {
            await task.OrCancelledAsync(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (expiry.IsCancellationRequested && !token.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Returns the first task that completes, successfully or not.</summary>
    public static async Task<Task> FirstAsync(params Task[] tasks)
    {
        TaskCompletionSource<Task> first = NewRace();
        foreach (Task task in tasks)
            _ = EnterAsync(task, first);
        return await first.Task;
    }

    /// <summary>Waits for all tasks, and then rethrows the first failure in list order.</summary>
    public static async Task AllAsync(IEnumerable<Task> tasks)
    {
        ExceptionDispatchInfo? failure = null;
        foreach (Task task in tasks.ToArray())
        {
            try
            {
                await task;
            }
            catch (Exception thrown)
            {
                failure ??= ExceptionDispatchInfo.Capture(thrown);
            }
        }

        failure?.Throw();
    }

    private static TaskCompletionSource<Task> NewRace() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static async Task EnterAsync(Task task, TaskCompletionSource<Task> first)
    {
        try
        {
            await task;
        }
        catch (Exception)
        {
            // Code that awaits the task itself observes the exception.
        }

        first.TrySetResult(task);
    }
}
