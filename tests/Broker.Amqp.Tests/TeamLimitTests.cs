using Amqp;
using static Broker.Amqp.Tests.Support.AmqpCluster;

namespace Broker.Amqp.Tests;

public sealed class TeamLimitTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_full_team_is_rejected_with_the_cause_and_still_receives()
    {
        await cluster.Client.Queues.CreateAsync("red.jobs", token: Token);
        Session session = await cluster.ConnectAsync();
        SenderLink sender = new(session, "out", "red.jobs");
        await sender.SendAsync(new Message("first"), Limit);
        await cluster.Client.Teams.SetAsync(new("red.") { MaxBytes = 0 }, Token);

        var refusal = await Assert.ThrowsAsync<AmqpException>(() => sender.SendAsync(new Message("second"), Limit));

        Assert.Equal("amqp:resource-limit-exceeded", refusal.Error.Condition);
        Assert.Contains("Team 'red.'", refusal.Error.Description);
        Assert.Equal("first", (await new ReceiverLink(session, "in", "red.jobs").ReceiveAsync(Limit)).Body);
        await cluster.Client.Teams.RemoveAsync("red.", Token);
        await sender.SendAsync(new Message("third"), Limit);
    }
}
