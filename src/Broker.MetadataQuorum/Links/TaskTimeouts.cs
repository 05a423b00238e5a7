namespace Broker.MetadataQuorum;

internal static class TaskTimeouts
{
    /// <summary>Waits for a task for a limited time, and throws neither on a timeout nor if the task failed.</summary>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan timeout, TimeProvider time)
    {
        if (task.IsCompleted)
            return true;

        var expired = new TaskCompletionSource();
        using (time.CreateTimer(_ => expired.SetResult(), null, timeout, Timeout.InfiniteTimeSpan))
            await Task.WhenAny(task, expired.Task);
        return task.IsCompleted;
    }

    /// <summary>The same, but cancellation ends the wait and throws.</summary>
    public static async Task WaitAtMostAsync(
        this Task task, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await task.WaitAsync(wait.Token).EndsWithinAsync(timeout, time);
        await wait.CancelAsync();
        cancellation.ThrowIfCancellationRequested();
    }
}
