using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Broker.Metadata;
using Broker.Model;
using static Broker.Amqp.Tests.Support.AmqpCluster;

namespace Broker.Amqp.Tests;

/// <summary>The <c>legacy.*</c> settings that need a real broker.</summary>
[Trait("Tier", "Default")]
public sealed class LegacySettingTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_subscription_keeps_its_backlog_and_applies_the_new_selector()
    {
        await using AmqpCluster cluster = await StartAsync("legacy.amqp.keep.backlog");
        Session session = await cluster.ConnectAsync();
        await (await AttachAsync(session, Durable("n = 1"))).DetachAsync();
        await SendAsync(session, "news", 1, 2);

        ReceiverLink again = await AttachAsync(session, Durable("n > 1"));
        await SendAsync(session, "news", 3);

        Assert.Equal(2, (await again.ReceiveAsync(Limit)).Body);
        ClusterImage image = cluster.Brokers[1].Node.Cluster!.Image;
        Assert.Equal("n > 1", image.ConfigsOfGroup("amqp.app|in")[SubscriptionConfigs.Selector]);

        static Source Durable(string selector) => new()
        {
            Address = "topic://news",
            Durable = 2,
            FilterSet = new() { [new Symbol("s")] = new DescribedValue(0x0000468C00000004UL, selector) },
        };
    }

    [Fact]
    public async Task A_missing_topic_is_created_and_a_missing_queue_is_refused()
    {
        await using AmqpCluster cluster = await StartAsync("legacy.amqp.refuse.missing.queues");
        Session session = await cluster.ConnectAsync();

        await SendAsync(session, "topic://news", 1);
        ReceiverLink receiver = new(session, "in", "queue://jobs");

        await UntilAsync(() => Task.FromResult(receiver.Error is not null));
        Assert.Equal(AmqpFault.NotFound, receiver.Error.Condition);
    }

    [Theory]
    [InlineData("jobs.dlq", "copy")]
    [InlineData("queue://jobs.dlq", "move")]
    public async Task A_dead_letter_that_a_watcher_accepted_is_still_redriven(string address, string mode)
    {
        await using AmqpCluster cluster = await StartAsync("legacy.queue.watch.dead.letters");
        Session session = await cluster.ConnectAsync();
        await SendAsync(session, "queue://jobs", 1);
        ReceiverLink watcher = await AttachAsync(session, new() { Address = address }, mode);
        ReceiverLink worker = new(session, "worker", "jobs");

        worker.Reject(await worker.ReceiveAsync(Limit));
        watcher.Accept(await watcher.ReceiveAsync(Limit));
        await watcher.CloseAsync(Limit, null);

        Assert.Equal(1, (await cluster.Client.Queues.RedriveAsync("jobs", token: Token)).Redriven);
    }

    [Fact]
    public async Task The_links_of_a_session_use_several_partitions()
    {
        await using AmqpCluster cluster = await StartAsync("legacy.amqp.partition.per.link");
        await cluster.Brokers.CreateTopicAsync("news", 2, Token);
        Session session = await cluster.ConnectAsync();

        // Partitions are chosen at random.
        for (int link = 0; link < 40; link++)
            await SendAsync(session, "news", link);

        Offset end = await cluster.Client.Admin.DeleteRecordsAsync(new TopicPartition("news", 0), null, Token);
        Assert.InRange(end.Value, 1, 39);
    }

    private static async Task<AmqpCluster> StartAsync(string setting)
    {
        var cluster = new AmqpCluster { Size = 1, Settings = { [setting] = "true" } };
        await cluster.InitializeAsync();
        return cluster;
    }

    private static async Task SendAsync(Session session, string address, params int[] numbers)
    {
        var sender = new SenderLink(session, $"{Guid.NewGuid()}", address);
        foreach (int number in numbers)
            await sender.SendAsync(new Message(number) { ApplicationProperties = new() { ["n"] = number } }, Limit);
        await sender.CloseAsync(Limit, null);
    }

    private static async Task<ReceiverLink> AttachAsync(Session session, Source source, string mode = "copy")
    {
        var attached = new TaskCompletionSource<Attach>(TaskCreationOptions.RunContinuationsAsynchronously);
        var receiver = new ReceiverLink(session, "in", source, (_, response) => attached.SetResult(response));
        Assert.Equal(mode, ((Source)(await attached.Task.WaitAsync(Limit, Token)).Source).DistributionMode);
        return receiver;
    }
}
