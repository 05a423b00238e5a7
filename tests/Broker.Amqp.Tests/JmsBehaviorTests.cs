using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Queues;
using Broker.Metadata;
using Broker.Protocol.Admin;
using static Broker.Amqp.Tests.Support.AmqpCluster;

namespace Broker.Amqp.Tests;

/// <summary>What a JMS application expects of queues and subscriptions, on real brokers.</summary>
public sealed class JmsBehaviorTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IQueueClient Queues => cluster.Client.Queues;

    [Fact]
    public async Task A_declared_queue_is_created_on_first_use_and_takes_4_MiB()
    {
        Session[] sessions = [await cluster.ConnectAsync(1), await cluster.ConnectAsync(2)];
        ReceiverLink receiver = Receiver(sessions[0], "/queues/large");
        SenderLink sender = new(sessions[1], "out", new Target { Address = "large", Capabilities = ["queue"] }, null);

        await sender.SendAsync(new Message(new byte[4 << 20]), Limit);

        Assert.Equal(4 << 20, ((byte[])(await receiver.ReceiveAsync(Limit)).Body).Length);
        Assert.True(await Queues.ExistsAsync("large", Token));
    }

    [Theory]
    [InlineData("undeclared")]
    [InlineData("queue://missing.dlq")]
    [InlineData("queue://temp-queue.1.gone")]
    public async Task Other_addresses_are_not_created(string address)
    {
        ReceiverLink receiver = Receiver(await cluster.ConnectAsync(), address, credit: 0);

        await UntilAsync(() => Task.FromResult(receiver.Error is not null));

        Assert.Equal(AmqpFault.NotFound, receiver.Error.Condition);
    }

    [Theory]
    [InlineData("session", null)]
    [InlineData("session-group", "customer")]
    public async Task A_session_keeps_its_order_across_links(string queue, string? group)
    {
        await Queues.CreateAsync(queue, new() { Partitions = 4 }, Token);
        Session session = await cluster.ConnectAsync();
        foreach (string body in Numbers(12))
            await SendAsync(session, queue, new Message(body) { Properties = new() { GroupId = group } });

        Assert.Equal(Numbers(12), await AcceptAsync(Receiver(session, queue), 12));
    }

    [Theory]
    [InlineData("plain", "plain.dlq")]
    [InlineData("jms", "queue://jms.dlq")]
    public async Task Dead_letters_are_counted_and_received_like_a_queue(string queue, string address)
    {
        Session session = await cluster.ConnectAsync();
        await SendAsync(session, $"queue://{queue}", new Message("a"));
        ReceiverLink worker = Receiver(session, queue);
        worker.Reject(await worker.ReceiveAsync(Limit), new Error("app:invalid") { Description = "No price." });
        await UntilAsync(async () => (await UsageAsync(queue)).DeadLetters == 1);

        ReceiverLink reader = Receiver(session, address);
        Message letter = await reader.ReceiveAsync(Limit);
        reader.Accept(letter);

        Assert.Equal(("a", "rejected"), (letter.Body, letter.ApplicationProperties["broker-dlq-reason"]));
        Assert.Equal("app:invalid: No price.", letter.ApplicationProperties["broker-dlq-error"]);
        await UntilAsync(async () => (await UsageAsync(queue)).DeadLetters == 0);
    }

    [Fact]
    public async Task The_consumers_of_all_brokers_are_listed_until_they_leave()
    {
        await Queues.CreateAsync("listed", token: Token);
        ReceiverLink first = Receiver(await cluster.ConnectAsync(1, "a"), "listed");
        Receiver(await cluster.ConnectAsync(2, "b"), "listed", credit: 0);
        await UntilAsync(async () => (await UsageAsync("listed")).Consumers.Count == 2);

        await first.CloseAsync(Limit, null);

        await UntilAsync(async () => (await UsageAsync("listed")).Consumers is [("amqp", "b", "127.0.0.1", 2, 1)]);
    }

    [Fact]
    public async Task A_durable_subscription_backs_off_and_keeps_what_fails()
    {
        const string Group = "amqp.app|failing";
        await Queues.ConfigureAsync(Group, Config(ShareConfigTable.DeliveryCountLimit, "2"), Token);
        Session session = await cluster.ConnectAsync();
        ReceiverLink subscriber = await SubscribeAsync(session, "failing");
        await SendAsync(session, "failing", new Message("a"));

        for (int i = 0; i < 2; i++)
            subscriber.Modify(await subscriber.ReceiveAsync(Limit), deliveryFailed: true);
        await UntilAsync(async () => (await UsageAsync(Group)).DeadLetters == 1);

        var configs = (await Queues.DescribeConfigsAsync(Group, Token)).ToDictionary(c => c.Name, c => c.Value);
        Assert.Equal("1000", configs[ShareConfigTable.RetryBackoffMs]);
        Assert.Equal(["a"], await AcceptAsync(Receiver(session, "amqp.app-failing-3fae3f0ab1503cb5.dlq"), 1));
    }

    [Fact]
    public async Task Retention_dead_letters_what_a_durable_subscription_has_not_read()
    {
        Session session = await cluster.ConnectAsync();
        await (await SubscribeAsync(session, "unread")).DetachAsync();
        await SendAsync(session, "unread", new Message("a"));

        await cluster.Client.Configs.AlterAsync(ConfigResourceType.Topic, "unread", Config("retention.ms", "1"), Token);

        await UntilAsync(async () => (await UsageAsync("amqp.app|unread")).DeadLetters == 1);
    }

    [Theory]
    [InlineData("retained")]
    [InlineData("timed")]
    public async Task Only_messages_that_match_a_subscription_expire_into_its_dead_letters(string topic)
    {
        (Session session, string group) = (await cluster.ConnectAsync(), $"amqp.app|{topic}");
        await (await SubscribeAsync(session, topic, "n = 1")).DetachAsync();
        await SendAsync(session, topic, Enumerable.Range(0, 3).Select(i => new Message($"{i}")
        {
            Header = topic == "timed" ? new() { Ttl = 1 } : null,
            ApplicationProperties = new() { ["n"] = i },
        }));
        if (topic == "retained")
            await cluster.Client.Admin.AlterTopicConfigsAsync(topic, Config("retention.ms", "1"), [], Token);

        await UntilAsync(async () => await Queues.ListOffsetsAsync(group, Token) is [{ Backlog: 0 }]);

        Assert.Equal(["1"], await AcceptAsync(Receiver(session, DeadLetterTopics.OfSubscription(group), 1), 1));
        await Assert.ThrowsAnyAsync<RequestException>(
            () => Queues.ConfigureAsync(group, Config(SubscriptionConfigs.Selector, "n ="), Token));
    }

    [Theory]
    [InlineData("same", "1 = 1", "before")]
    [InlineData("respelled", " 1=1 ", "before")]
    [InlineData("changed", "2 = 2", "after")]
    [InlineData("upgraded", "2 = 2", "before")]
    [InlineData("removed", null, "after")]
    public async Task Another_selector_starts_a_durable_subscription_again(string topic, string? selector, string first)
    {
        Session session = await cluster.ConnectAsync(1);
        await (await SubscribeAsync(session, topic, "1 = 1")).DetachAsync();
        await SendAsync(session, topic, new Message("before"));
        if (topic == "upgraded")
            await Queues.ConfigureAsync($"amqp.app|{topic}", Config(SubscriptionConfigs.Filter, null), Token);

        ReceiverLink again = await SubscribeAsync(await cluster.ConnectAsync(2), topic, selector);
        await SendAsync(session, topic, new Message("after"));

        Assert.Equal([first], await AcceptAsync(again, 1));
        await again.CloseAsync(Limit, null);
        Assert.Empty(cluster.Brokers[2].Node.Cluster!.Image.ConfigsOfGroup($"amqp.app|{topic}"));
    }

    [Fact]
    public async Task Requesters_share_a_reply_queue_by_selectors()
    {
        Session session = await cluster.ConnectAsync();
        await SendAsync(session, "queue://replies", Enumerable.Range(0, 3).Select(i => new Message($"{i}")
        {
            Properties = new() { CorrelationId = $"id-{i}" },
            ApplicationProperties = new() { ["n"] = i },
        }));

        Assert.Equal(["1"], await AcceptAsync(Receiver(session, "replies", selector: "JMSCorrelationID = 'id-1'"), 1));
        Assert.Equal(["2"], await AcceptAsync(Receiver(session, "replies", selector: "n > 1"), 1));
        Assert.Equal(["0"], await AcceptAsync(Receiver(session, "replies"), 1));
    }

    [Theory]
    [InlineData("grouped", "group")]
    [InlineData("keyed", "key")]
    public async Task A_group_keeps_its_order_across_sessions_keys_and_protocols(string queue, string ordering)
    {
        var configs = Config(ShareConfigTable.Ordering, ordering);
        await Queues.CreateAsync(queue, new() { Partitions = 4, Configs = configs }, Token);
        await using var producer = cluster.Client.CreateProducer<string?, string>();
        for (int i = 0; i < 6; i++)
        {
            var message = new Message("a") { Properties = new() { GroupId = "g" } };
            message.MessageAnnotations = i < 2 ? null : new() { [new Symbol("x-opt-kafka-key")] = $"{i}" };
            await SendAsync(await cluster.ConnectAsync((i % 3) + 1), queue, message);

            var record = new ProducerRecord<string?, string>(queue, i < 2 ? null : $"{i}", "b").WithGroupId("g");
            Assert.Equal((2 * i) + 1, (await producer.SendAsync(record, Token)).Offset.Value);
        }
    }

    [Fact]
    public async Task A_copied_group_header_does_not_move_a_key_of_an_ordinary_topic()
    {
        await cluster.Client.Admin.CreateTopicAsync("results", new() { Partitions = 4 }, Token);
        await using var producer = cluster.Client.CreateProducer<string?, string>();
        for (int i = 0; i < 6; i++)
        {
            var message = new Message("a")
            {
                ApplicationProperties = new() { ["broker-group-id"] = $"{i}" },
                MessageAnnotations = new() { [new Symbol("x-opt-kafka-key")] = "key" },
            };
            await SendAsync(await cluster.ConnectAsync(), "topic://results", message);

            ProducerRecord<string?, string> record =
                new("results", "key", "b") { Headers = [new("broker-group-id", [(byte)i])] };
            Assert.Equal((2 * i) + 1, (await producer.SendAsync(record, Token)).Offset.Value);
        }
    }

    [Fact]
    public async Task Higher_priorities_of_any_protocol_go_first()
    {
        Session session = await cluster.ConnectAsync();
        await SendAsync(session, "queue://urgent", new("low") { Header = new() { Priority = 0 } }, new("usual"));
        await using var producer = cluster.Client.CreateProducer();
        await producer.SendAsync(new ProducerRecord { Topic = "urgent" }.WithPriority(9).WithGroupId("g"), Token);

        ReceiverLink receiver = Receiver(session, "urgent");
        Message first = await receiver.ReceiveAsync(Limit);

        Assert.Equal((9, "g"), (first.Header.Priority, first.Properties.GroupId));
        Assert.Equal(["usual", "low"], await AcceptAsync(receiver, 2));
    }

    [Fact]
    public async Task A_lone_receiver_takes_1000_messages_before_it_settles_any()
    {
        Session session = await cluster.ConnectAsync();
        await SendAsync(session, "queue://batch", Numbers(1000).Select(body => new Message(body)));

        ReceiverLink receiver = Receiver(session, "batch");

        foreach (string body in Numbers(1000))
            Assert.Equal(body, (await receiver.ReceiveAsync(Limit)).Body);
    }

    [Fact]
    public async Task Only_the_message_that_crashes_a_prefetching_consumer_is_given_up()
    {
        await Queues.CreateAsync("poison", new() { Configs = Config(ShareConfigTable.DeliveryCountLimit, "2") }, Token);
        await SendAsync(await cluster.ConnectAsync(), "poison", Numbers(20).Select(body => new Message(body)));

        HashSet<object> done = [];
        for (int crashes = 0; done.Count < 19; crashes++)
        {
            Assert.InRange(crashes, 0, 5);
            ReceiverLink worker = Receiver(await cluster.ConnectAsync(), "poison");
            while (done.Count < 19 && await worker.ReceiveAsync(Limit) is var message && message.Body is not "0")
            {
                done.Add(message.Body);
                worker.Accept(message);
            }

            await Assert.ThrowsAsync<AmqpException>(() => worker.Session.Connection.CloseAsync(Limit, new("crash")));
            await UntilAsync(async () => await Queues.ListOffsetsAsync("poison", Token) is [{ InFlight: 0 }]);
        }

        await UntilAsync(async () => (await UsageAsync("poison")).DeadLetters == 1);
    }

    [Fact]
    public async Task Messages_expire_without_a_consumer_and_free_their_queue()
    {
        await Queues.CreateAsync("expiring", new() { MaxBytes = 1 }, Token);
        Session session = await cluster.ConnectAsync();
        await SendAsync(session, "expiring", new Message("a") { Header = new() { Ttl = 1 } });

        await UntilAsync(async () => (await UsageAsync("expiring")).DeadLetters == 1);

        await UntilAsync(async () =>
            await Record.ExceptionAsync(() => SendAsync(session, "expiring", new Message("b"))) is null);
    }

    [Fact]
    public async Task A_restart_of_the_leader_repeats_no_message_unmarked()
    {
        await Queues.CreateAsync("moving", token: Token);
        await SendAsync(await cluster.ConnectAsync(), "moving", new Message("held"));
        var view = cluster.Brokers[1].Node.Cluster!;
        int leader = view.LeaderOf(view.Image.FindTopic("moving")!, 0).Leader.Value;
        Session session = await cluster.ConnectAsync((leader % 3) + 1);
        ReceiverLink receiver = Receiver(session, "moving");
        Message held = await receiver.ReceiveAsync(Limit);

        await cluster.Brokers[leader].RestartAsync(Token);
        await SendAsync(session, "moving", new Message("next"));

        // A loaded machine can turn the transfer into an election.
        Assert.True(await receiver.ReceiveAsync(Limit) is { Body: "next" } or { Header.DeliveryCount: > 0 });
        Assert.Equal("held", held.Body);
    }

    private static string[] Numbers(int count) => [.. Enumerable.Range(0, count).Select(i => $"{i}")];

    private static Dictionary<string, string?> Config(string name, string? value) => new() { [name] = value };

    private static Map? Filter(string? selector) =>
        selector is null ? null : new() { [new Symbol("s")] = new DescribedValue(0x0000468C00000004UL, selector) };

    private static async Task SendAsync(Session session, string address, params IEnumerable<Message> messages)
    {
        var sender = new SenderLink(session, $"{Guid.NewGuid()}", address);
        await Task.WhenAll(messages.Select(message => sender.SendAsync(message, Limit)));
        await sender.CloseAsync(Limit, null);
    }

    private static ReceiverLink Receiver(Session session, string address, int credit = 1000, string? selector = null)
    {
        var source = new Source { Address = address, FilterSet = Filter(selector) };
        var receiver = new ReceiverLink(session, $"{Guid.NewGuid()}", source, null);
        if (credit > 0)
            receiver.SetCredit(credit);
        return receiver;
    }

    private static async Task<ReceiverLink> SubscribeAsync(Session session, string topic, string? selector = null)
    {
        var attached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var source = new Source { Address = $"topic://{topic}", Durable = 2, FilterSet = Filter(selector) };
        var receiver = new ReceiverLink(session, topic, source, (_, _) => attached.SetResult());
        await attached.Task.WaitAsync(Limit, Token);
        return receiver;
    }

    private static async Task<List<string>> AcceptAsync(ReceiverLink receiver, int count)
    {
        List<string> bodies = [];
        while (bodies.Count < count && await receiver.ReceiveAsync(Limit) is { } message)
        {
            bodies.Add((string)message.Body);
            receiver.Accept(message);
        }

        return bodies;
    }

    private async Task<QueueUsage> UsageAsync(string group) => (await Queues.DescribeUsageAsync(group, Token))!;
}
