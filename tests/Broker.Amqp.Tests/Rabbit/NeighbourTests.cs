using Broker.Amqp.Rabbit;
using Broker.Client;
using Broker.Protocol.Admin.Protecting;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>What teams and protections mean to AMQP 0-9-1 clients.</summary>
public sealed class NeighbourTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private BrokerClient Admin => cluster.Client;

    [Fact]
    public async Task A_full_team_refuses_the_messages_of_another_teams_exchange_until_it_is_unbound_or_has_space()
    {
        using RawClient client = await ConnectAsync(cluster.PortOf(1));
        await client.CallAsync(Method.ConfirmSelect, NoBits);
        foreach (string team in (string[])["orders.", "audit."])
        {
            await Admin.Teams.SetAsync(new(team), Token);
            await Admin.Exchanges.DeclareAsync(new($"{team}events", "fanout"), token: Token);
            await client.DeclareAsync($"{team}work");
            await Admin.Exchanges.BindAsync(new("orders.events", $"{team}work"), token: Token);
        }

        await Admin.Exchanges.BindAsync(new("audit.events", "audit.work"), token: Token);
        await Admin.Teams.SetAsync(new("audit.") { MaxBytes = 0 }, Token);

        Assert.Equal(Method.BasicNack, await PublishAsync("orders.events", ""));
        Assert.Equal(Method.BasicNack, await PublishAsync("audit.events", ""));
        Assert.Equal(Method.BasicNack, await PublishAsync("", "audit.work"));

        await Admin.Exchanges.UnbindAsync(new("orders.events", "audit.work"), token: Token);
        Assert.Equal(Method.BasicAck, await PublishAsync("orders.events", ""));

        await Admin.Exchanges.BindAsync(new("orders.events", "audit.work"), token: Token);
        await Admin.Teams.SetAsync(new("audit."), Token);
        Assert.Equal(Method.BasicAck, await PublishAsync("orders.events", ""));
        Assert.Equal(1, (await client.DeclareAsync("audit.work")).Messages);

        async Task<Method> PublishAsync(string exchange, string key)
        {
            await client.PublishAsync(exchange, key, [1]);
            return (await client.ReadAsync()).Method;
        }
    }

    [Fact]
    public async Task A_protected_queue_is_neither_purged_nor_deleted_but_an_auto_delete_one_is()
    {
        const byte DurableAndAutoDelete = 2 | 8, IfEmpty = 2;
        await Admin.Protections.AddAsync(new("kept.", IsPrefix: true), token: Token);
        using RawClient client = await ConnectAsync(cluster.PortOf(2));
        await client.DeclareAsync("kept.jobs");
        await client.DeclareAsync("kept.replies", DurableAndAutoDelete);

        int attempt = 0;
        foreach ((Method method, byte bits) in
            new[] { (Method.QueuePurge, NoBits), (Method.QueueDelete, NoBits), (Method.QueueDelete, IfEmpty) })
        {
            using RawClient other = await ConnectAsync(cluster.PortOf(++attempt));
            Reply refusal = await other.CallAsync(method, Reserved, "kept.jobs", bits);
            Assert.Equal($"ChannelClose 406 {method}", $"{refusal}");
            Assert.Contains("'kept.jobs' is protected", refusal.Text);
        }

        Reply deleted = await client.CallAsync(Method.QueueDelete, Reserved, "kept.replies", NoBits);
        Assert.Equal(Method.QueueDeleteOk, deleted.Method);
    }

    [Fact]
    public async Task A_dry_run_finds_the_consumer_of_a_queue_on_any_broker()
    {
        await Admin.Queues.CreateAsync("used", token: Token);
        ProposedChange[] deletion = [new(ProposedChange.Delete, ProposedChange.Queue, "used")];
        Assert.Null((await Admin.Protections.ReviewAsync(deletion, Token))[0].InUse);
        using RawClient worker = await ConnectAsync(cluster.PortOf(3));

        await worker.ConsumeAsync("used");

        Assert.StartsWith("it has consumers", (await Admin.Protections.ReviewAsync(deletion, Token))[0].InUse);
    }
}
