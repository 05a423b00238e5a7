using Broker.Client;
using Broker.Client.Administration;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Interop.Tests.Rabbit.Moving;

/// <summary>Runs <c>broker migrate messages</c> with RabbitMQ 4.2 as the source.</summary>
[Trait("Tier", "Default")]
public sealed class BacklogMoveTests(MoveSource source) : IClassFixture<MoveSource>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_message_arrives_through_refusals_and_kills()
    {
        await using MoveServers servers = await MoveServers.StartAsync(source);
        await new FaultyMove(servers, seed: 0).RunAsync(limit: 1);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Every_message_arrives_at_any_delivery_limit()
    {
        foreach (int seed in Search.Seeds(2))
        {
            await using MoveServers servers = await MoveServers.StartAsync(source);
            await new FaultyMove(servers, seed).RunAsync(limit: 4 - (seed % 4));
        }
    }

    [Fact]
    public async Task A_move_without_data_loss_waits_until_a_policy_lifts_the_delivery_limit()
    {
        await using MoveServers servers = await MoveServers.StartAsync(source);
        await servers.DeclareAsync("jobs", MoveServers.Quorum());
        await servers.PublishAsync("jobs", "a");
        string[] options = servers.WithApi;

        (int code, string output) = await servers.MoveAsync(options);
        Assert.True(code == 3 && output.Contains("its delivery-limit of 20", StringComparison.Ordinal), output);
        await servers.Rabbit.OkAsync(
            $"PUT policies/{servers.Host}/p", "{'pattern':'','definition':{'delivery-limit':-1}}");
        (code, output) = await servers.MoveAsync(options);

        Assert.True(code == 0, output);
        Assert.Equal(["a"], await servers.DrainTargetAsync("jobs"));
    }

    [Fact]
    public async Task A_refused_message_survives_a_hidden_delivery_limit_and_keeps_its_route()
    {
        await using MoveServers servers = await MoveServers.StartAsync(source);
        await servers.Rabbit.OkAsync(
            $"PUT policies/{servers.Host}/p", "{'pattern':'','definition':{'delivery-limit':1}}");
        await servers.DeclareAsync("jobs", MoveServers.Quorum());
        await servers.Source.QueueBindAsync("jobs", "amq.direct", "key", cancellationToken: Token);
        BasicProperties properties = new() { Headers = new Dictionary<string, object?> { ["CC"] = new[] { "cc" } } };
        await servers.Source.BasicPublishAsync("amq.direct", "key", true, properties, new byte[2000], Token);
        await servers.DeclareAsync("cc");
        await using BrokerClient client = await servers.Target.ConnectAsync(Token);

        foreach ((string bytes, int code) in ((string, int)[])[("1000", 3), ("1000", 3), ("1000", 3), ("9000", 0)])
        {
            Dictionary<string, string?> limit = new() { ["max.message.bytes"] = bytes };
            await client.Configs.AlterAsync(ConfigResourceType.Topic, "jobs", limit, Token);
            Assert.Equal(code, (await servers.MoveAsync("--queue", "jobs", "--accept-data-loss", "jobs")).Code);
        }

        await using IConnection connection = await servers.ConnectToTargetAsync();
        await using IChannel channel = await connection.CreateChannelAsync(null, Token);
        BasicGetResult got = (await channel.BasicGetAsync("jobs", autoAck: true, Token))!;
        Assert.Equal(("amq.direct", "key", 0u), (got.Exchange, got.RoutingKey, got.MessageCount));
        Assert.Equal(["CC", "x-dotnet-pub-seq-no"], got.BasicProperties.Headers!.Keys.Order());
        Assert.Empty(await servers.DrainTargetAsync("cc"));
    }

    [Fact]
    public async Task The_management_API_shows_what_AMQP_hides()
    {
        await using MoveServers servers = await MoveServers.StartAsync(source);
        await servers.Rabbit.OkAsync(
            $"PUT policies/{servers.Host}/p", "{'pattern':'^once','definition':{'delivery-limit':0}}");
        await servers.DeclareAsync("once", MoveServers.Quorum());
        await servers.DeclareAsync("held");
        foreach (string queue in (string[])["unknown", "empty"])
            await servers.Source.QueueDeclareAsync(queue, true, false, false, cancellationToken: Token);
        foreach (string queue in (string[])["once", "held", "unknown"])
            await servers.PublishAsync(queue, "a");
        BasicGetResult held = (await servers.Source.BasicGetAsync("held", autoAck: false, Token))!;

        (int code, string output) = await servers.MoveAsync(servers.WithApi);

        Assert.Equal(3, code);
        Assert.Matches(@"once +0 +0 +1 +it discards data: .* delivery-limit of 0", output);
        Assert.Matches(@"held +0 +0 +1 +it has unacknowledged", output);
        Assert.Matches(@"unknown +0 +0 +1 +skipped", output);
        Assert.Matches("skipped, because .*: 'empty'", output);
        await servers.Source.BasicRejectAsync(held.DeliveryTag, requeue: true, Token);
        await servers.DeclareInTargetAsync("unknown");
        (code, output) = await servers.MoveAsync([.. servers.WithApi, "--accept-data-loss", "once"]);
        Assert.True(code == 0, output);
        foreach (string queue in (string[])["once", "held", "unknown"])
            Assert.Equal(["a"], await servers.DrainTargetAsync(queue));
    }

    [Fact]
    public async Task Each_kind_of_source_queue_is_read_without_deleting_it()
    {
        await using MoveServers servers = await MoveServers.StartAsync(source);
        string[] bodies = [.. Enumerable.Range(0, 30).Select(i => $"{i}")], queues = ["lease", "single", "classic"];
        Dictionary<string, object?> single = MoveServers.Quorum();
        single["x-single-active-consumer"] = true;
        await servers.Source.QueueDeclareAsync("lease", true, false, autoDelete: true, cancellationToken: Token);
        await servers.DeclareInTargetAsync("lease", MoveServers.Quorum());
        await servers.DeclareAsync("single", single);
        await servers.DeclareAsync("classic");
        foreach (string queue in queues)
            await servers.PublishAsync(queue, bodies);

        (int code, string output) = await servers.MoveAsync(
            [.. queues.SelectMany(each => new[] { "--queue", each, "--accept-data-loss", each })]);

        Assert.True(code == 0, output);
        foreach (string queue in queues)
        {
            Assert.Equal(bodies.Order(), (await servers.DrainTargetAsync(queue)).Order());
            Assert.Equal(0u, await servers.Source.MessageCountAsync(queue, Token));
        }
    }
}
