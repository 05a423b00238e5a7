using System.Diagnostics;
using Broker.Chaos.Clients;

namespace Broker.Chaos.Workloads;

/// <summary>
/// Reads every key from its first record until the highest offset is passed that anybody was told of, with a client
/// of its own that is made anew as often as it takes.
/// </summary>
internal static class FinalReads
{
    private const int AtOnce = 6;

    /// <summary>For how long a reader that gets nothing new tries on.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <returns>
    /// When all are through, or get no further: what was not read then is for the checkers to find. Whether all are.
    /// </returns>
    public static async Task<bool> RunAsync(
        Stage stage, IReadOnlyDictionary<int, long> highest, CancellationToken token)
    {
        bool areThrough = true;
        await Parallel.ForEachAsync(
            highest,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = token },
            async (key, stop) =>
            {
                if (!await ReadAsync(stage, key.Key, key.Value, stop))
                {
                    Volatile.Write(ref areThrough, false);
                }
            });
        return areThrough;
    }

    private static async Task<bool> ReadAsync(Stage stage, int key, long last, CancellationToken token)
    {
        await using QueueClient reading = new(stage, new ValueCounter(), new KnownOffsets());
        long next = 0;
        long since = Stopwatch.GetTimestamp();
        while (next <= last && Stopwatch.GetElapsedTime(since) < Limit)
        {
            token.ThrowIfCancellationRequested();
            if (reading.IsAssigned)
            {
                await reading.PollAsync();
            }
            else
            {
                await reading.AssignAsync([key], fromBeginning: true);
                await Task.Delay(stage.Pause, token);
            }

            if (reading.NextOf(key) > next)
            {
                next = reading.NextOf(key);
                since = Stopwatch.GetTimestamp();
            }
        }

        return next > last;
    }
}
