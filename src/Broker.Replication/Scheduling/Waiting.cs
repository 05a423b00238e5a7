using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Broker.Replication;

/// <summary>
/// Replacements for the framework's WaitAsync, WhenAny and WhenAll, which continue on the thread pool if the task
/// completes asynchronously. These continue in the caller's context, as a plain await does, and so keep a simulated
/// broker on its single thread. Waits that end before their task do not accumulate on it.
/// </summary>
internal static class Waiting
{
    private const TaskContinuationOptions AtOnce =
        TaskContinuationOptions.ExecuteSynchronously | TaskContinuationOptions.HideScheduler;

    private static readonly InlineScheduler Inline = new();

    /// <summary>The tasks that have outlasted a wait.</summary>
    private static readonly ConditionalWeakTable<Task, object?> Abandoned = [];

    /// <summary>Waits for the task, or until the token is cancelled.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled first; the task keeps running.</exception>
    public static async Task OrCancelledAsync(this Task task, CancellationToken token)
    {
        if (token.CanBeCanceled && !task.IsCompleted && !await CompletesAsync(task, token))
            token.ThrowIfCancellationRequested();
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
            // Timeouts are frequent, and an exception for each would cost more than the wait.
            if (!task.IsCompleted && !await CompletesAsync(task, either.Token))
            {
                token.ThrowIfCancellationRequested();
                return false;
            }

            await task;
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
        using var decided = new CancellationTokenSource();
        foreach (Task task in tasks)
            Enter(task, first, decided.Token);
        Task winner = await first.Task;
        decided.Cancel();
        Array.ForEach(tasks, IgnoreFailure);
        return winner;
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

    /// <summary>Returns false if the token is cancelled first.</summary>
    private static async Task<bool> CompletesAsync(Task task, CancellationToken token)
    {
        TaskCompletionSource<Task> first = NewRace();
        using (token.UnsafeRegister(static over => ((TaskCompletionSource<Task>)over!).TrySetResult(null!), first))
        {
            Enter(task, first, token);
            await first.Task;
        }

        if (task.IsCompleted)
            return true;
        IgnoreFailure(task);
        return false;
    }

    private static TaskCompletionSource<Task> NewRace() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Unlike an await, a continuation that is cancelled removes itself from its task.
    private static void Enter(Task task, TaskCompletionSource<Task> first, CancellationToken end) => task.ContinueWith(
        static (done, race) => ((TaskCompletionSource<Task>)race!).TrySetResult(done), first, end, AtOnce, Inline);

    // Otherwise the host of an embedded broker would get an UnobservedTaskException.
    private static void IgnoreFailure(Task task)
    {
        if (task.IsCompleted)
            _ = task.Exception;
        else if (Abandoned.TryAdd(task, null))
            task.ContinueWith(static done => done.Exception, CancellationToken.None, AtOnce, Inline);
    }

    /// <summary>Runs a continuation on the completing thread, even if its task runs others asynchronously.</summary>
    private sealed class InlineScheduler : TaskScheduler
    {
        protected override void QueueTask(Task task) => TryExecuteTask(task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => TryExecuteTask(task);

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }
}
