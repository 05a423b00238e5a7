using Broker.Amqp.Rabbit;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

public sealed class ForcedCloseTests
{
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
