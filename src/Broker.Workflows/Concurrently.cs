namespace Broker.Workflows;

/// <summary>Runs steps at the same time. In the simulator, they stay on its synchronization context.</summary>
internal static class Concurrently
{
    /// <summary>After a failure it starts no further step, waits for those in flight, and throws.</summary>
    public static Task ForEachAsync<T>(IEnumerable<T> items, int limit, Func<T, Task> step, CancellationToken token)
    {
        ParallelOptions options = new() { MaxDegreeOfParallelism = limit, CancellationToken = token };
        if (SynchronizationContext.Current is not null)
            options.TaskScheduler = TaskScheduler.FromCurrentSynchronizationContext();
        return Parallel.ForEachAsync(items, options, (item, _) => new(step(item)));
    }
}
