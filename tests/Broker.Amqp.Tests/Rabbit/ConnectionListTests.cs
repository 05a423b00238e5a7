using Broker.Amqp.Rabbit;
using Broker.Client;
using Broker.Client.Access;
using Broker.Protocol;
using Broker.Protocol.Admin.Connections;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

public sealed class ConnectionListTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    private const byte Exclusive = 4;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ConnectionClient Connections => cluster.Client.ClientConnections;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Closing_a_connection_requeues_its_messages_and_deletes_its_exclusive_queue(int broker)
    {
        using RawClient client = await ConnectAsync(cluster.PortOf(broker));
        await client.DeclareAsync($"held{broker}");
        await client.DeclareAsync($"own{broker}", Exclusive);
        await cluster.Client.Exchanges.PublishAsync(new("", $"held{broker}"), token: Token);
        Assert.Equal(Method.BasicGetOk, (await client.GetAsync($"held{broker}", noAck: false)).Method);
        ConnectionDescription listed = await FindAsync(new(Protocol: "amqp-0-9-1", Broker: broker));
        Assert.Equal(("User:ANONYMOUS", "/", "127.0.0.1"), (listed.Principal, listed.VirtualHost, listed.Address));

        Assert.Equal(1, (await Connections.CloseAsync(listed.Id, validateOnly: true, token: Token)).ExclusiveQueues);
        Assert.Equal(ErrorCode.InvalidRequest, await RefusalAsync(listed.Id));
        Assert.Equal(Method.QueueDeclareOk, (await client.DeclareAsync($"held{broker}")).Method);
        await Connections.CloseAsync(listed.Id, force: true, token: Token);

        Reply close = await client.ReadAsync();
        Assert.Equal((320, true), (close.Code, close.Text.Contains("operator", StringComparison.Ordinal)));
        Assert.DoesNotContain((await Connections.ListAsync(token: Token)).Items, each => each.Id == listed.Id);
        Assert.Equal(ErrorCode.ResourceNotFound, await RefusalAsync(listed.Id));
        using RawClient next = await ConnectAsync(cluster.PortOf(3));
        await AmqpCluster.UntilAsync(async () => (await next.DeclareAsync($"held{broker}")).Messages == 1);
        Assert.DoesNotContain(
            (await cluster.Client.Exchanges.ListAsync(token: Token)).Queues, each => each.Name == $"own{broker}");
    }

    [Fact]
    public async Task A_client_gets_its_confirm_and_its_close_frame_although_the_disk_is_slow()
    {
        await using var single = new AmqpCluster { Size = 1 };
        await single.InitializeAsync();
        using RawClient client = await ConnectAsync(single.PortOf(1));
        await client.DeclareAsync("slow");
        await client.CallAsync(Method.ConfirmSelect, NoBits);
        await client.PublishAsync("", "slow", [1]);
        Assert.Equal(Method.BasicAck, (await client.ReadAsync()).Method);
        ConnectionClient connections = single.Client.ClientConnections;
        string id = Assert.Single((await connections.ListAsync(new(Protocol: "amqp-0-9-1"), Token)).Items).Id;

        using (single.Brokers[1].HangDisk())
        {
            await client.PublishAsync("", "slow", [2]);
            await client.OpenChannelAsync(2);
            await connections.CloseAsync(id, token: Token);
            await Task.Delay(TimeSpan.FromSeconds(6), Token);
        }

        Assert.Equal(Method.BasicAck, (await client.ReadAsync()).Method);
        Assert.Equal(320, (await client.ReadAsync()).Code);
    }

    [Fact]
    public async Task An_AMQP_1_0_client_is_listed_by_its_container_and_closed()
    {
        global::Amqp.Session session = await cluster.ConnectAsync(2, "billing\n€");
        ConnectionDescription listed = await FindAsync(new(ClientId: "billing\n€"));
        Assert.Equal((ConnectionDescription.Amqp, 2), (listed.Protocol, listed.Broker));
        global::Amqp.Framing.Source dynamic = new() { Dynamic = true };
        _ = new global::Amqp.ReceiverLink(session, "replies", dynamic, null);
        await AmqpCluster.UntilAsync(async () =>
            (await Connections.CloseAsync(listed.Id, validateOnly: true, token: Token)).ExclusiveQueues == 1);

        await Connections.CloseAsync(listed.Id, force: true, token: Token);

        await AmqpCluster.UntilAsync(() => Task.FromResult(session.Connection.IsClosed));
        Assert.Equal("amqp:connection:forced", $"{session.Connection.Error.Condition}");
    }

    [Theory]
    [InlineData("user", false)]
    [InlineData("client_id", true)]
    [InlineData("broker", true)]
    [InlineData("age", false)]
    [InlineData("idle", true)]
    public async Task Pages_of_all_brokers_have_each_connection_once_and_in_order(string sort, bool descending)
    {
        List<global::Amqp.Session> sessions = [];
        for (int i = 0; i < 10; i++)
        {
            // The response to the second session shows that the broker has read the client's last frame.
            sessions.Add(await cluster.ConnectAsync((i % 3) + 1, $"paged-{sort}-{i}"));
            await new global::Amqp.Session(sessions[i].Connection).CloseAsync();
        }

        ListConnectionsRequest request = new($"PAGED-{sort}", Sort: sort, Descending: descending);
        await AmqpCluster.UntilAsync(async () => (await Connections.ListAsync(request, Token)).Total == 10);
        ConnectionPage whole = await Connections.ListAsync(request, Token);

        List<string> paged = [];
        for (ConnectionPage? page = null; page is not { Next: null }; paged.AddRange(page.Items.Select(c => c.Id)))
            page = await Connections.ListAsync(request with { After = page?.Next, Limit = 3 }, Token);

        Assert.Equal(whole.Items.Select(each => each.Id), paged);
        long[] values = [.. whole.Items.Select(each => sort switch
        {
            "broker" => each.Broker,
            "age" => -each.ConnectedAt,
            "idle" => each.IdleMs - each.AgeMs - each.ConnectedAt,
            _ => each.ClientId![^1],
        })];
        Assert.Equal(descending ? values.OrderDescending() : values.Order(), values);
        await Task.WhenAll(sessions.Select(each => each.Connection.CloseAsync()));
    }

    [Fact]
    public async Task An_id_from_before_a_restart_closes_nothing()
    {
        await using var single = new AmqpCluster { Size = 1 };
        await single.InitializeAsync();
        ConnectionClient connections = single.Client.ClientConnections;
        string[] before = [.. (await connections.ListAsync(token: Token)).Items.Select(each => each.Id)];

        await single.Brokers[1].RestartAsync(Token);

        Assert.NotEmpty(before);
        Assert.Empty((await connections.ListAsync(token: Token)).Items.Select(each => each.Id).Intersect(before));
        foreach (string id in before)
        {
            var refusal = await Assert.ThrowsAsync<RequestException>(() => connections.CloseAsync(id, token: Token));
            Assert.Equal(ErrorCode.ResourceNotFound, refusal.Code);
        }
    }

    [Theory]
    [InlineData("", ErrorCode.InvalidRequest)]
    [InlineData("17", ErrorCode.InvalidRequest)]
    [InlineData("x-y-z", ErrorCode.InvalidRequest)]
    [InlineData("9-abc-1", ErrorCode.ResourceNotFound)]
    [InlineData("2--", ErrorCode.ResourceNotFound)]
    public async Task A_wrong_id_is_refused(string id, ErrorCode code) => Assert.Equal(code, await RefusalAsync(id));

    private async Task<ErrorCode> RefusalAsync(string id) =>
        (await Assert.ThrowsAsync<RequestException>(() => Connections.CloseAsync(id, token: Token))).Code;

    private async Task<ConnectionDescription> FindAsync(ListConnectionsRequest request)
    {
        ConnectionPage? page = null;
        await AmqpCluster.UntilAsync(async () => (page = await Connections.ListAsync(request, Token)).Total == 1);
        return page!.Items[0];
    }
}
