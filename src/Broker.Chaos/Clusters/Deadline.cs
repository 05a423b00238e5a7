using System.Diagnostics;

namespace Broker.Chaos.Clusters;

/// <summary>Waits for a condition, and says what it waited for when it does not come.</summary>
internal static class Deadline
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns false, instead of throwing, if the token is cancelled.</summary>
    public static async Task<bool> SleepAsync(TimeSpan time, CancellationToken token)
    {
        await Task.Delay(time, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !token.IsCancellationRequested;
    }

    /// <exception cref="ClusterException">The time is over.</exception>
    public static async Task UntilAsync(string what, TimeSpan limit, Func<Task<bool>> holds, CancellationToken token)
    {
        long started = Stopwatch.GetTimestamp();
        while (!await holds())
        {
            if (Stopwatch.GetElapsedTime(started) > limit)
            {
                throw new ClusterException($"timed out after {limit.TotalSeconds:0} s waiting for {what}");
            }

            await Task.Delay(Pause, token);
        }
    }
}
