using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.Playwright;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class TraceTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    private const string Queue = "billing:new";

    private ILocator Copies => Main.Locator("section.card");

    [Fact]
    public async Task An_order_is_followed_from_its_publish_through_a_dead_letter_and_a_leader_kill_to_its_end()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Amqp = true, HttpApi = true }, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Exchanges.DeclareVirtualHostAsync("shop", token: Token);
        await client.Queues.CreateAsync("shop.orders", new() { Partitions = 1 }, Token);
        await client.Queues.ConfigureAsync(
            "shop.orders", new Dictionary<string, string?> { ["share.delivery.count.limit"] = "2" }, Token);

        // A reader that has passed nothing keeps the finished jobs on disk.
        await using var audit = client.CreateConsumer<string, string>(new() { GroupId = "audit" });
        await audit.CommitAsync(new Dictionary<TopicPartition, Offset> { [new("shop.orders", 0)] = new(0) }, Token);
        TestBroker leader = await cluster.WaitForLeaderAsync("shop.orders", token: Token);
        TestBroker other = cluster.Brokers.First(broker => broker != leader);
        Address = other.HttpUrl.AbsoluteUri;
        await using IConnection connection = await new ConnectionFactory { Uri = new(other.AmqpUrl, "shop") }
            .CreateConnectionAsync(Markup, Token);
        IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
        await channel.QueueDeclareAsync(Queue, true, false, false, cancellationToken: Token);
        foreach (string queue in new[] { Queue, "orders" })
            await channel.QueueBindAsync(queue, "amq.topic", "order.#", cancellationToken: Token);
        await channel.BasicPublishAsync(
            "amq.topic", "order.placed", true, new BasicProperties { MessageId = Markup }, "pizza"u8.ToArray(), Token);

        await OpenAsync("/trace");
        await Field("Value").FillAsync(Markup);
        await SearchAsync(copies: 2);
        await Expect(Copies.Filter(new() { HasText = $"{Queue} in shop" })).ToContainTextAsync("Waiting");
        ILocator original = Page.GetByLabel("shop.orders-0 at offset 0");
        await Expect(original).ToContainTextAsync("Exchange amq.topic");

        ulong tag = await ReceiveAsync();
        await SearchAsync(copies: 2);
        await Expect(original).ToContainTextAsync($"Locked1By {Markup} at 127.0.0.1");
        await channel.BasicNackAsync(tag, false, requeue: true, Token);
        await channel.BasicNackAsync(await ReceiveAsync(), false, requeue: true, Token);
        await cluster.WaitForRecordAsync("shop.orders.dlq", _ => true, Token);
        await cluster.WaitForEmptyQueueAsync("shop.orders", Token);
        await leader.KillAsync();
        await cluster.WaitForEmptyQueueAsync("shop.orders", Token);
        await client.Groups.DescribeAsync("audit", Token);

        await SearchAsync(copies: 3);
        ILocator letter = Page.GetByLabel("shop.orders.dlq-0 at offset 0");
        await Expect(original).ToContainTextAsync("Became a dead letter in shop.orders.dlq");
        await Expect(letter).ToContainTextAsync("(delivery-limit) after 2 deliveries of shop.orders-0 at offset 0");

        await client.Queues.RedriveAsync("shop.orders", token: Token);
        await channel.BasicAckAsync(await ReceiveAsync(), false, Token);
        await cluster.WaitForEmptyQueueAsync("shop.orders", Token);
        await SearchAsync(copies: 4);
        await Expect(letter).ToContainTextAsync("Dead letter, redriven");
        await Expect(Copies.Last).ToContainTextAsync("Finished");
        await Expect(Copies.Last).ToContainTextAsync("auditNot reached");
        await ScreenshotAsync("trace");
        await Page.SetViewportSizeAsync(420, 900);
        await ScreenshotAsync("trace-narrow");

        Dictionary<string, object?> type = new() { ["x-delayed-type"] = "fanout" };
        await channel.ExchangeDeclareAsync("later", "x-delayed-message", true, false, type, cancellationToken: Token);
        BasicProperties reminder = new()
        {
            CorrelationId = "reminder",
            Headers = new Dictionary<string, object?> { ["x-delay"] = 600_000 },
        };
        await channel.BasicPublishAsync("later", "", false, reminder, "call"u8.ToArray(), Token);
        await Field("Value").FillAsync("reminder");
        await SearchAsync(copies: 1);
        await Expect(Copies).ToContainTextAsync("Delayed0Until");

        async Task<ulong> ReceiveAsync()
        {
            BasicGetResult? message = null;
            await UntilAsync(async () => (message = await channel.BasicGetAsync("orders", false, Token)) is not null);
            return message!.DeliveryTag;
        }
    }

    [Fact]
    public async Task A_user_with_few_rights_finds_only_its_own_copies_and_can_cancel()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using var server = await ServeAsync(cluster);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await using var producer = root.CreateProducer<string, string>();
        foreach (string topic in new[] { "orders", "salaries" })
        {
            await cluster.CreateTopicAsync(topic, 1, Token);
            await producer.SendAsync(new(topic, null, "a") { Headers = [new("tenant", "7"u8.ToArray())] }, Token);
        }

        await root.Users.SetPasswordAsync("reader", "secret", token: Token);
        await root.Acls.CreateAsync([new("User:reader", AclOperation.Read, AclResourceType.Topic, "orders")], Token);
        await OpenAsync("/trace");
        await SignInAsync("reader", "secret");

        await Field("Value").FillAsync("7");
        await SearchAsync(copies: 0);
        await Expect(Main).ToContainTextAsync("No copy was found");
        await Field("Search in").SelectOptionAsync("header");
        await Field("Header name").FillAsync("tenant");
        await Page.RouteAsync("**/trace?*", _ => { });
        await Button("Search").ClickAsync();
        await Button("Cancel").ClickAsync();
        await Expect(Main).ToContainTextAsync("Stopped");
        await Page.UnrouteAllAsync();
        await Button("Continue").ClickAsync();
        await Expect(Copies).ToHaveCountAsync(1);
        await Expect(Copies).ToContainTextAsync("orders");

        await Field("Topics").FillAsync("salaries");
        await Button("Search").ClickAsync();
        await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("Read");
    }

    private async Task SearchAsync(int copies)
    {
        await Page.RunAndWaitForResponseAsync(() => Button("Search").ClickAsync(), "**/trace?*");
        await Expect(Main.GetByRole(AriaRole.Status)).ToContainTextAsync("Finished");
        await Expect(Copies).ToHaveCountAsync(copies);
    }
}
