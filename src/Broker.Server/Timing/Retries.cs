using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Timing;

/// <summary>
/// The one loop that repeats a call to leaders or coordinators, on any transport, until a deadline. Use each for one
/// call.
/// </summary>
/// <param name="stopping">Ends the retries as the deadline does.</param>
internal sealed class Retries(TimeProvider time, TimeSpan timeout, CancellationToken stopping = default)
{
    private readonly long _start = time.GetTimestamp();
    private int _attempts;

    public int MaxPauseMs { get; init; } = 100;

    public TimeSpan Elapsed => time.GetElapsedTime(_start);

    /// <summary>The backoff after a number of earlier attempts.</summary>
    public static TimeSpan PauseAfter(int attempts, int maxMs) =>
        TimeSpan.FromMilliseconds(Math.Min(2 << Math.Min(attempts, 16), maxMs));

    /// <summary>Returns the first result that is final, or else the last one.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> attempt, Func<T, bool> repeats)
    {
        while (true)
        {
            T result = await attempt();
            if (!repeats(result) || Elapsed >= timeout || stopping.IsCancellationRequested)
                return result;
            await Task.Delay(PauseAfter(_attempts++, MaxPauseMs), time, CancellationToken.None);
        }
    }

    /// <summary>Sends one call to each leader, and repeats it for the partitions whose result is not final.</summary>
    /// <param name="send">Returns one result for each of the partitions, in their order.</param>
    /// <returns>The last result of each partition, in order.</returns>
    public async Task<TResult[]> RunAsync<TPartition, TResult>(
        IReadOnlyList<TPartition> partitions,
        Func<TPartition, BrokerId> leaderOf,
        Func<BrokerId, TPartition[], Task<TResult[]>> send,
        Func<TResult, bool> repeats)
    {
        var results = new TResult[partitions.Count];
        int[] pending = [.. Enumerable.Range(0, results.Length)];
        await RunAsync(AttemptAsync, static left => left > 0);
        return results;

        async Task<int> AttemptAsync()
        {
            if (pending is [var only])
                await SendAsync(leaderOf(partitions[only]), pending);
            else
                await Waiting.AllAsync([.. pending.GroupBy(at => leaderOf(partitions[at])).Select(SendToAsync)]);
            return (pending = Array.FindAll(pending, at => repeats(results[at]))).Length;
        }

        Task SendToAsync(IGrouping<BrokerId, int> led) => SendAsync(led.Key, [.. led]);

        async Task SendAsync(BrokerId leader, int[] led)
        {
            TResult[] received = await send(leader, Array.ConvertAll(led, at => partitions[at]));
            for (int i = 0; i < led.Length; i++)
                results[led[i]] = received[i];
        }
    }
}
