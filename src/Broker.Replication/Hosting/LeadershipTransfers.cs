using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Carries out leadership transfers, a few at a time: each election makes all replicas of the group write and flush,
/// which delays clients' writes to other groups. Thread-safe.
/// </summary>
/// <param name="retryDelay">The delay before a drain retries the groups that no follower could take over.</param>
internal sealed class LeadershipTransfers(TimeSpan retryDelay, TimeProvider time, ILogger log)
{
    public const int AtOnce = 8;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    /// <summary>Returns the transfers that succeeded. Each is enumerated just before it begins.</summary>
    public async Task<List<T>> RunAsync<T>(
        IEnumerable<T> transfers, Func<T, Task<bool>> run, int atOnce, CancellationToken token)
    {
        List<T> succeeded = [];
        foreach (T[] some in transfers.Chunk(atOnce))
        {
            Task<bool>[] results = [.. some.Select(run)];
            await Waiting.AllAsync(results);
            foreach ((T transfer, Task<bool> result) in some.Zip(results))
            {
                if (await result)
                    succeeded.Add(transfer);
            }

            if (some.Length == atOnce)
                await Task.Delay(Pause, time, token);
        }

        return succeeded;
    }

    /// <summary>Completes when this broker leads none of the groups, or when the token is cancelled.</summary>
    public async Task DrainAsync(Func<IEnumerable<Replica>> replicas, CancellationToken token)
    {
        long begun = time.GetTimestamp();
        int all = Led().Count;
        try
        {
            while (Led() is { Count: > 0 } led)
            {
                await RunAsync(led, replica => replica.TransferLeadershipAsync(null, token), AtOnce, token);
                if (Led().Count > 0)
                    await Task.Delay(retryDelay, time, token);
            }
        }
        catch (OperationCanceledException)
        {
            // The log message below reports how many leaderships remain.
        }

        log.Drained(all - Led().Count, all, time.GetElapsedTime(begun));

        List<Replica> Led() => [.. replicas().Where(
            replica => replica.Status.IsLeader && replica.Owner.Core.Configuration.Voters.Voters.Length > 1)];
    }
}
