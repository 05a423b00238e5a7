using Broker.Replication;

namespace Broker.Tiering.Backups;

internal static class Concurrently
{
    /// <summary>Runs at most <paramref name="width"/> items at a time, and starts no more after a failure.</summary>
    public static Task ForEachAsync<T>(IReadOnlyList<T> items, int width, Func<T, Task> run)
    {
        int next = -1;
        return Waiting.AllAsync(Enumerable.Range(0, Math.Min(width, items.Count)).Select(async _ =>
        {
            try
            {
                for (int i; (i = Interlocked.Increment(ref next)) < items.Count;)
                    await run(items[i]);
            }
            finally
            {
                Volatile.Write(ref next, items.Count);
            }
        }));
    }
}
