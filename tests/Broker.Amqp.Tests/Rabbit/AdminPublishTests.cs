using System.Text;
using System.Text.Json;
using Broker.Amqp.Rabbit;
using Broker.Client;
using Broker.Client.Exchanges;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>Messages that an operator publishes, and the rates of exchanges.</summary>
public sealed class AdminPublishTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    private const byte NoAck = 2;
    private const byte Exclusive = 4;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IExchangeClient Exchanges => cluster.Client.Exchanges;

    [Fact]
    public async Task A_message_reaches_exactly_the_destinations_of_its_dry_run()
    {
        using RawClient client = await ConnectAsync(cluster.PortOf(2));
        await client.DeclareAsync("Shop:Order");
        await client.DeclareAsync("watch", Exclusive);
        await client.CallAsync(Method.QueueBind, Reserved, "watch", "amq.fanout", "", NoBits, new Table());
        await cluster.Brokers.CreateTopicAsync("archive", 1, Token);
        await Exchanges.DeclareAsync(new("shop", "headers"), token: Token);
        await Exchanges.BindAsync(new("shop", "Shop:Order", Arguments: Arguments("n", "1")), token: Token);
        await Exchanges.BindAsync(new("shop", "archive", "topic", Arguments: Arguments("n", "\"1\"")), token: Token);
        await Exchanges.BindAsync(new("shop", "amq.fanout", "exchange"), token: Token);
        PublishRequest message =
            new("shop", Headers: Arguments("n", "1"), MessageId: "id-7") { Payload = "a"u8.ToArray() };

        MessageRoute preview = await Exchanges.PublishAsync(message, validateOnly: true, Token);
        Assert.Equal(Method.BasicGetEmpty, (await client.GetAsync("Shop:Order")).Method);
        MessageRoute route = await Exchanges.PublishAsync(message, token: Token);

        Assert.Equal(preview.Destinations, route.Destinations);
        Assert.True(route.Destinations is [{ Name: "Shop:Order", Topic: not null }, { Name: "watch", Topic: null }]);
        foreach (RouteDestination queue in route.Destinations)
        {
            Reply delivery = await client.GetAsync(queue.Name);
            Assert.Equal("a"u8.ToArray(), delivery.Body);
            Assert.EndsWith("id-7", Encoding.ASCII.GetString(delivery.Properties));
        }

        route = await Exchanges.PublishAsync(message with { Headers = Arguments("n", "\"1\"") }, token: Token);
        Assert.Equal(new("archive", "topic", "archive"), route.Destinations[0]);
        Assert.Equal(0, (await Exchanges.PublishAsync(new("amq.direct", "typo"), token: Token)).Count);
    }

    [Fact]
    public async Task A_full_team_refuses_a_message_of_another_teams_exchange()
    {
        foreach (string team in (string[])["red.", "blue."])
            await cluster.Client.Teams.SetAsync(new(team), Token);
        await Exchanges.DeclareAsync(new("red.events", "fanout"), token: Token);
        await Exchanges.DeclareQueueAsync(new("blue.work"), token: Token);
        await Exchanges.BindAsync(new("red.events", "blue.work"), token: Token);
        Assert.Equal(1, (await Exchanges.PublishAsync(new("red.events"), token: Token)).Count);
        await cluster.Client.Teams.SetAsync(new("blue.") { MaxBytes = 0 }, Token);

        var refusal = await Assert.ThrowsAnyAsync<RequestException>(
            () => Exchanges.PublishAsync(new("red.events"), token: Token));

        Assert.Contains("Team 'blue.' stores", refusal.Message);
    }

    [Fact]
    public async Task The_route_includes_a_direct_reply()
    {
        using RawClient client = await ConnectAsync(cluster.PortOf(2));
        await client.DeclareAsync("requests");
        await client.ConsumeAsync("amq.rabbitmq.reply-to", NoAck);
        await client.PublishAsync("", "requests", [1], Encode((short)0x0200, "amq.rabbitmq.reply-to"));
        string address = Encoding.ASCII.GetString((await client.GetAsync("requests")).Properties[3..]);

        Assert.Equal(1, (await Exchanges.PublishAsync(new("", address), token: Token)).Count);
        Assert.Equal(Method.BasicDeliver, (await client.ReadAsync()).Method);
    }

    [Fact]
    public async Task A_delayed_message_is_reported_as_waiting_in_its_exchange()
    {
        await Exchanges.DeclareAsync(
            new("later", "x-delayed-message", Arguments: Arguments("x-delayed-type", "\"fanout\"")), token: Token);

        MessageRoute route =
            await Exchanges.PublishAsync(new("later", Headers: Arguments("x-delay", "9000")), token: Token);

        Assert.True(route.Destinations is [{ Name: "later", Type: "delay" }], $"{route}");
    }

    [Fact]
    public async Task What_a_client_could_not_publish_is_refused_with_its_cause()
    {
        Dictionary<string, JsonElement> full = Arguments("x-max-length", "0");
        full["x-overflow"] = JsonElement.Parse("\"reject-publish\"");
        await Exchanges.DeclareQueueAsync(new("full", Arguments: full), token: Token);
        await Exchanges.DeclareAsync(new("inner", "fanout", Internal: true), token: Token);
        (PublishRequest Message, ErrorCode Code, string Text)[] cases =
        [
            (new("", "full"), ErrorCode.PolicyViolation, "refused the message"),
            (new("inner"), ErrorCode.InvalidRequest, "internal"),
            (new("typo"), ErrorCode.UnknownTopicOrPartition, "no exchange"),
            (new("", VirtualHost: "typo"), ErrorCode.UnknownTopicOrPartition, "vhost"),
            (new("", new string('é', 128)), ErrorCode.InvalidRequest, "255 bytes"),
            (new("", MessageId: new string('m', 256)), ErrorCode.InvalidRequest, "255 bytes"),
            (new("", Headers: Arguments("CC", "7")), ErrorCode.InvalidRequest, "CC"),
            (new("", ReplyTo: "amq.rabbitmq.reply-to"), ErrorCode.InvalidRequest, "reply consumer"),
            (new("") { Payload = new byte[(1 << 20) + 1] }, ErrorCode.InvalidRequest, "1 MiB"),
        ];
        foreach ((PublishRequest message, ErrorCode code, string text) in cases)
        {
            RequestException refusal =
                await Assert.ThrowsAsync<RequestException>(() => Exchanges.PublishAsync(message, token: Token));
            Assert.Equal((text, code, true), (text, refusal.Code, refusal.Message.Contains(text)));
        }
    }

    [Fact]
    public async Task Rates_count_the_messages_that_enter_through_any_broker()
    {
        await Exchanges.DeclareAsync(new("rated", "direct"), token: Token);
        using RawClient first = await ConnectAsync(cluster.PortOf(1)), second = await ConnectAsync(cluster.PortOf(3));
        foreach (string queue in (string[])["rated-a", "rated-b"])
        {
            await first.DeclareAsync(queue);
            await Exchanges.BindAsync(new("rated", queue, RoutingKey: "both"), token: Token);
        }

        ExchangeRates? rates = null;
        await AmqpCluster.UntilAsync(async () =>
        {
            await first.PublishAsync("rated", "both", [1]);
            await second.PublishAsync("rated", "none", [1]);
            rates = (await Exchanges.ListWithRatesAsync(token: Token)).Single(each => each.Name == "rated").Rates;
            return rates is { Routed: > 0, Unroutable: > 0 };
        });

        Assert.Equal(rates!.Published, (rates.Routed / 2) + rates.Unroutable, precision: 6);
        Assert.All((await Exchanges.ListAsync(token: Token)).Exchanges, each => Assert.Null(each.Rates));
    }

    private static Dictionary<string, JsonElement> Arguments(string name, string json) =>
        new() { [name] = JsonElement.Parse(json) };
}
