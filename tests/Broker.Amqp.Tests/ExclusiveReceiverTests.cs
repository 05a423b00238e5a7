using Amqp;
using Amqp.Framing;
using Broker.Client;
using static Broker.Amqp.Tests.Support.AmqpCluster;

namespace Broker.Amqp.Tests;

public sealed class ExclusiveReceiverTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    [Fact]
    public async Task An_exclusive_receiver_locks_its_queue_on_all_brokers_until_it_detaches()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await cluster.Client.Queues.CreateAsync("sole", new() { Partitions = 3 }, token);
        Session[] sessions = [await cluster.ConnectAsync(1), await cluster.ConnectAsync(2)];
        SenderLink sender = new(sessions[0], "out", "sole");
        await sender.SendAsync(new Message("a"), Limit);
        Source source = new() { Address = "sole", Capabilities = ["exclusive"] };
        ReceiverLink exclusive = new(sessions[0], "1", source, null);
        Assert.Equal("a", (await exclusive.ReceiveAsync(Limit)).Body);

        ReceiverLink refused = new(sessions[1], "2", "sole");
        await UntilAsync(() => Task.FromResult(refused.Error is not null));
        Assert.Equal(AmqpFault.ResourceLocked, refused.Error.Condition);
        Assert.Contains("exclusive consumer", refused.Error.Description, StringComparison.Ordinal);

        // The release reaches the leaders after the detach.
        await exclusive.CloseAsync();
        await UntilAsync(async () =>
            await cluster.Client.Queues.DescribeUsageAsync("sole", token) is { ActiveConsumer: null }
            && (await cluster.Client.Queues.ListOffsetsAsync("sole", token)).Sum(each => each.InFlight) == 0);
        Assert.Equal("a", (await new ReceiverLink(sessions[1], "3", "sole").ReceiveAsync(Limit)).Body);
    }
}
