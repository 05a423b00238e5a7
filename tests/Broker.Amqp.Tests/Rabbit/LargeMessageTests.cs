using Broker.Amqp.Rabbit;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>Many publishers of large messages on a broker whose budgets are those of a 128 MiB heap.</summary>
public sealed class LargeMessageTests : IAsyncLifetime
{
    private const int Publishers = 12;

    private readonly AmqpCluster _cluster = new() { Size = 1, Limits = new(128 << 20, 4096) };
    private readonly List<RawClient> _clients = [];
    private readonly byte[] _body = new byte[1_500_000];

    public async ValueTask InitializeAsync()
    {
        await _cluster.InitializeAsync();
        while (_clients.Count < Publishers)
            _clients.Add(await ConnectAsync(_cluster.PortOf(1)));
    }

    [Fact]
    public async Task They_are_confirmed_while_idle_channels_fill_the_state_budget()
    {
        using RawClient idle = await ConnectAsync(_cluster.PortOf(1));
        await idle.DeclareAsync("large");

        // One at a time: a burst of requests can enlarge the read buffer, which takes from the same budget.
        for (short channel = 2; channel < 1300; channel++)
            Assert.Equal(Method.ChannelOpenOk, (await idle.OpenChannelAsync(channel)).Method);

        await Task.WhenAll(_clients.Select(async client =>
        {
            await client.CallAsync(Method.ConfirmSelect, NoBits);
            await client.PublishAsync("", "large", _body);
            Assert.Equal(Method.BasicAck, (await client.ReadAsync()).Method);
        }));

        Assert.Equal(Publishers, (await idle.DeclareAsync("large")).Messages);

        // The budget is indeed full: it refuses one of the next 100 channels.
        Reply reply;
        do
            reply = await idle.OpenChannelAsync((short)(idle.Channel + 1));
        while (!reply.IsClose && idle.Channel < 1400);
        Assert.Equal((Method.ConnectionClose, 506), (reply.Method, reply.Code));
    }

    [Fact]
    public async Task Those_beyond_the_budget_wait_for_a_full_queue_and_all_arrive()
    {
        using RawClient worker = await ConnectAsync(_cluster.PortOf(1));
        await worker.DeclareAsync("full", bits: 4);
        SpillFailure.Inject(_cluster.Brokers[1]);

        // The memory for transient queues and the budget for large messages each take only a few.
        Task sent = Task.WhenAll(_clients.Select(client => client.PublishAsync("", "full", _body)));
        Reply first = await await Task.WhenAny(_clients.Select(client => client.ReadAsync()));
        Assert.Equal(Method.ConnectionBlocked, first.Method);

        await worker.ConsumeAsync("full", bits: 2);
        for (int i = 0; i < Publishers; i++)
            Assert.Equal(_body.Length, (await worker.ReadAsync()).Body.Length);
        await sent;
    }

    [Fact]
    public async Task Those_beyond_the_budget_move_to_disk_and_all_arrive()
    {
        using RawClient worker = await ConnectAsync(_cluster.PortOf(1));
        await worker.DeclareAsync("backlog", bits: 4);

        await Task.WhenAll(_clients.Select(async client =>
        {
            await client.CallAsync(Method.ConfirmSelect, NoBits);
            await client.PublishAsync("", "backlog", _body);
            Assert.Equal(Method.BasicAck, (await client.ReadAsync()).Method);
        }));

        await worker.ConsumeAsync("backlog", bits: 2);
        for (int i = 0; i < Publishers; i++)
            Assert.Equal(_body.Length, (await worker.ReadAsync()).Body.Length);
    }

    public ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        return _cluster.DisposeAsync();
    }
}
