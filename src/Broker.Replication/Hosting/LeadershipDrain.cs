using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Hands leaderships over, a few at a time: each election has all its replicas write and flush, and what clients write
/// to other groups waits behind that.
/// </summary>
/// <param name="lookAgain">How long those are left alone that nobody could take.</param>
internal sealed class LeadershipDrain(
    Func<IEnumerable<Replica>> replicas,
    Func<IEnumerable<BrokerId>, BrokerId?>? choose,
    TimeSpan lookAgain,
    TimeProvider time,
    ILogger log)
{
    private const int AtOnce = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    /// <summary>Ends when none is left of those that are meant, or when the token says so.</summary>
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
            // What is left is told below.
        }

        log.Drained(all - Led(isMeant).Count, all, time.GetElapsedTime(begun));
    }

    private List<Replica> Led(Func<Replica, bool> isMeant) => [.. replicas().Where(replica =>
        replica.Status.IsLeader && replica.Owner.Core.Configuration.Voters.Voters.Length > 1 && isMeant(replica))];

    // Left to itself, every group with equal logs would pick the same broker.
    private async Task TransferAsync(Replica replica, CancellationToken token)
    {
        BrokerId? next = choose?.Invoke(replica.Status.InSync);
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
