using Broker.Client.Queues;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// A queue with a length limit and no worker. Each round purges the jobs that the previous one left, and then sends one
/// more than the limit, which drops the oldest.
/// </summary>
internal sealed class QueuePolicyUse : IFeatureUse
{
    private const string Queue = "latest";

    public Task CreateAsync(Round round) => round.Client.Queues.CreateAsync(
        Queue, new() { MaxLength = 2, Overflow = QueueOverflow.DropOldest }, round.Token);

    public async Task RunAsync(Round round)
    {
        string[] left = [.. round.Previous("second"), .. round.Previous("third")];
        Assert.Equal(left, await round.PeekAsync(Queue));
        Assert.Equal(left.Length, await round.Client.Queues.PurgeAsync(Queue, token: round.Token));

        await round.SendAsync(Queue, round.Own("first"), round.Own("second"), round.Own("third"));
        await round.UntilAsync($"{Queue} to drop its oldest job", async () =>
            await round.Client.Queues.ListOffsetsAsync(Queue, round.Token) is [{ Backlog: 2, PendingDeadLetters: 0 }]);
        Assert.Equal([round.Own("second"), round.Own("third")], await round.PeekAsync(Queue));
    }
}
