using Broker.Amqp.Rabbit;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

public sealed class ForcedCloseTests
{
    [Fact]
    public async Task A_slow_client_can_write_its_queued_frames_after_its_close()
    {
        await using var cluster = new AmqpCluster { Size = 1 };
        await cluster.InitializeAsync();
        using RawClient client = await ConnectAsync(cluster.PortOf(1));
        await client.WriteAsync(Command(0, Method.ConnectionClose, (short)200, "", Reserved, Reserved));
        Assert.Equal(Method.ConnectionCloseOk, (await client.ReadAsync()).Method);

        // A closed socket would respond to the first write with a reset, which fails the next.
        for (int i = 0; i < 3; i++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1.2), TestContext.Current.CancellationToken);
            Assert.Null(await Record.ExceptionAsync(() => client.PublishAsync("", "nowhere", [0])));
        }
    }

    [Fact]
    public async Task An_isolated_broker_sends_negative_confirms_only_to_MassTransit()
    {
        await using var cluster = new AmqpCluster();
        await cluster.InitializeAsync();
        using RawClient massTransit = await PublishAsync("MassTransit"), other = await PublishAsync("other");

        await cluster.Brokers[1].IsolateAsync();

        Assert.True(await massTransit.ReadAsync() is { Method: Method.BasicNack, Tag: 2, Fields: [.., 1] });
        Assert.Equal("ConnectionClose 320 None", $"{await massTransit.ReadAsync()}");
        Assert.Equal("ConnectionClose 320 None", $"{await other.ReadAsync()}");

        async Task<RawClient> PublishAsync(string api)
        {
            RawClient client = await ConnectAsync(cluster.PortOf(1), api: api);
            await client.PublishAsync("", "nowhere", [0]);
            await client.CallAsync(Method.ConfirmSelect, NoBits);
            await client.PublishAsync("", "nowhere", [1]);
            Assert.True(await client.ReadAsync() is { Method: Method.BasicAck, Tag: 1 });

            // Without its content, this message stays unconfirmed however soon the broker notices its isolation.
            await client.SendAsync(Method.BasicPublish, Reserved, "", "nowhere", NoBits);
            await client.OpenChannelAsync(2);
            await client.CallAsync(Method.ConfirmSelect, NoBits);
            return client;
        }
    }
}
