using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Transfers leaderships away, a few at a time: each election makes all replicas of the group write and flush, which
/// delays clients' writes to other groups.
/// </summary>
/// <param name="lookAgain">The delay before retrying the groups that no follower could take over.</param>
internal sealed class LeadershipDrain(
    Func<IEnumerable<Replica>> replicas,
    Func<PartitionId, IEnumerable<BrokerId>, BrokerId?>? choose,
    TimeSpan lookAgain,
    TimeProvider time,
    ILogger log)
{
    private const int AtOnce = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    /// <summary>Completes when this broker leads none of the selected groups, or when the token is cancelled.</summary>
    public async Task RunAsync(Func<Replica, bool> isMeant, CancellationToken token)
    {
        long begun = time.GetTimestamp();
        int all = Led(isMeant).Count;
        try
        {
            while (Led(isMeant) is { Count: > 0 } led)
            {
                await HandOverAsync(led, token);
                if (Led(isMeant).Count > 0)
                    await Task.Delay(lookAgain, time, token);
            }
        }
        catch (OperationCanceledException)
        {
            // The log message below reports how many leaderships remain.
        }

        log.Drained(all - Led(isMeant).Count, all, time.GetElapsedTime(begun));
    }

    private List<Replica> Led(Func<Replica, bool> isMeant) => [.. replicas().Where(replica =>
        replica.Status.IsLeader && replica.Owner.Core.Configuration.Voters.Voters.Length > 1 && isMeant(replica))];

    // Left to itself, every group with equal logs would pick the same broker.
    private async Task TransferAsync(Replica replica, CancellationToken token)
    {
        BrokerId? next = choose?.Invoke(replica.Id, replica.Status.InSync);
        if (next is null || !await replica.TransferLeadershipAsync(next, token))
            await replica.TransferLeadershipAsync(null, token);
    }

    private async Task HandOverAsync(List<Replica> led, CancellationToken token)
    {
        foreach (Replica[] some in led.Chunk(AtOnce))
        {
            await Waiting.AllAsync(some.Select(replica => TransferAsync(replica, token)));
            if (some.Length == AtOnce)
                await Task.Delay(Pause, time, token);
        }
    }
}
