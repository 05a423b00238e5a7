using System.Text;
using Amqp;
using Amqp.Framing;
using Broker.Amqp.Rabbit;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>The AMQP 0-9-1 adapter in three real brokers.</summary>
public sealed class RabbitConnectionTests(AmqpCluster cluster) : IClassFixture<AmqpCluster>
{
    private int Port => cluster.PortOf(1);

    [Fact]
    public Task Invalid_input_gets_its_reply_code() => Assert.AllAsync(
        Violations.All, async each => Assert.Equal(each.Reply, await Violations.SendAsync(Port, each.Input)));

    [Fact]
    public async Task Pipelined_messages_without_confirms_are_stored_before_close_ok()
    {
        using RawClient sender = await ConnectAsync(Port), receiver = await ConnectAsync(cluster.PortOf(2));
        await sender.SendAsync(Method.QueueDeclare, Reserved, "pipelined", (byte)(2 | 16), new Table());
        for (byte i = 0; i < 200; i++)
            await sender.PublishAsync("", "pipelined", [i]);

        Reply closed = await sender.CallAsync(Method.ConnectionClose, (short)200, "", 0);

        Assert.Equal(Method.ConnectionCloseOk, closed.Method);
        Assert.Equal(200, (await receiver.DeclareAsync("pipelined")).Messages);
        Assert.Equal(Method.BasicConsumeOk, (await receiver.ConsumeAsync("pipelined")).Method);
        for (byte i = 0; i < 200; i++)
            Assert.Equal([i], (await receiver.ReadAsync()).Body);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4089)]
    [InlineData(16 << 20)]
    public async Task A_body_of_any_legal_size_arrives(int size)
    {
        using RawClient client = await ConnectAsync(Port, frameMax: 4096);
        byte[] body = new byte[size];
        new Random(size).NextBytes(body);
        await client.DeclareAsync($"size-{size}");
        await client.CallAsync(Method.ConfirmSelect, NoBits);

        await client.PublishAsync("", $"size-{size}", body);

        Assert.Equal(Method.BasicAck, (await client.ReadAsync()).Method);
        byte[] received = (await client.GetAsync("")).Body;
        Assert.True(received.AsSpan().SequenceEqual(body));
    }

    [Fact]
    public async Task Headers_beyond_a_consumers_frame_close_its_channel_and_the_message_stays_whole()
    {
        using RawClient client = await ConnectAsync(Port), small = await ConnectAsync(Port, frameMax: 4096);
        byte[] properties = Encode((short)0x2000, new Table { ["large"] = new string('x', 5000) });
        await client.DeclareAsync("wide", arguments: new() { ["x-queue-type"] = "quorum", ["x-delivery-limit"] = 0 });
        await client.PublishAsync("", "wide", [1]);
        await client.PublishAsync("", "wide", [2], properties);
        Assert.Equal(2, (await client.DeclareAsync("wide", bits: 1)).Messages);

        await small.ConsumeAsync("wide");
        Reply first = await small.ReadAsync();
        Assert.Equal(Method.BasicCancel, (await small.ReadAsync()).Method);
        Reply refusal = await small.CallAsync(Method.BasicAck, first.Tag, NoBits);

        Assert.Equal((Method.ChannelClose, 406), (refusal.Method, refusal.Code));
        Assert.Contains("raise frame_max", refusal.Text);
        await small.OpenChannelAsync(2);
        Assert.Equal($"ChannelClose 406 {Method.BasicGet}", $"{await small.GetAsync("wide")}");
        Assert.Equal(properties, (await client.GetAsync("wide")).Properties);
    }

    [Fact]
    public async Task A_return_precedes_its_confirm()
    {
        using RawClient client = await ConnectAsync(Port);
        await client.PublishAsync("", "nowhere", [1]);
        await client.CallAsync(Method.ConfirmSelect, NoBits);

        await client.PublishAsync("", "nowhere", [2], bits: 1);

        Assert.True(await client.ReadAsync() is { Method: Method.BasicReturn, Code: 312, Body: [2] });
        Assert.True(await client.ReadAsync() is { Method: Method.BasicAck, Tag: 1 });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_raised_prefetch_and_a_deletion_reach_a_running_consumer(byte global)
    {
        using RawClient client = await ConnectAsync(Port), other = await ConnectAsync(cluster.PortOf(3));
        string queue = $"prefetch-{global}";
        await client.DeclareAsync(queue);
        await client.CallAsync(Method.BasicQos, 0, (short)1, global);
        await client.ConsumeAsync(queue);
        for (byte i = 1; i <= 3; i++)
            await client.PublishAsync("", queue, [i]);
        Assert.Equal([1], (await client.ReadAsync()).Body);

        Assert.Equal(Method.BasicQosOk, (await client.CallAsync(Method.BasicQos, 0, (short)2, global)).Method);
        Assert.Equal([2], (await client.ReadAsync()).Body);
        await other.CallAsync(Method.QueueDelete, Reserved, queue, NoBits);

        Assert.Equal(Method.BasicCancel, (await client.ReadAsync()).Method);
        await client.SendAsync(Method.BasicAck, 2L, (byte)1);
        Assert.Equal(Method.QueueDeclareOk, (await client.DeclareAsync(queue)).Method);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public async Task A_channel_that_deletes_its_queue_gets_the_reply_before_the_cancellation(byte bits)
    {
        using RawClient client = await ConnectAsync(Port);
        for (int i = 0; i < 3; i++)
        {
            await client.DeclareAsync($"deleted-{bits}", bits);
            await client.ConsumeAsync("");

            Reply first = await client.CallAsync(Method.QueueDelete, Reserved, "", NoBits);

            Assert.Equal((Method.QueueDeleteOk, Method.BasicCancel), (first.Method, (await client.ReadAsync()).Method));
        }
    }

    [Fact]
    public async Task A_full_queue_blocks_a_publisher_and_loses_nothing()
    {
        using RawClient client = await ConnectAsync(Port), worker = await ConnectAsync(Port);
        await cluster.Client.Queues.CreateAsync(
            "blocked", new() { Partitions = 1, MaxLength = 1 }, TestContext.Current.CancellationToken);
        await client.PublishAsync("", "blocked", [1]);
        Assert.Equal(1, (await client.DeclareAsync("blocked")).Messages);

        await client.PublishAsync("", "blocked", [2]);
        Assert.Equal(Method.ConnectionBlocked, (await client.ReadAsync()).Method);
        Assert.Equal([1], (await worker.GetAsync("blocked")).Body);

        Assert.Equal(Method.ConnectionUnblocked, (await client.ReadAsync()).Method);
        Assert.Equal([2], (await client.GetAsync("blocked")).Body);
    }

    [Fact]
    public async Task A_blocked_publisher_can_drain_its_own_queue()
    {
        using RawClient client = await ConnectAsync(Port);
        await cluster.Client.Queues.CreateAsync(
            "own", new() { Partitions = 1, MaxLength = 1 }, TestContext.Current.CancellationToken);
        await client.CallAsync(Method.BasicQos, 0, (short)1, NoBits);
        await client.ConsumeAsync("own");

        // More than the connection's window of unwritten messages.
        for (int i = 0; i < 12; i++)
            await client.PublishAsync("", "own", new byte[i < 2 ? 1 : 1 << 20]);

        for (long last = 0; last < 12;)
        {
            if (await client.ReadAsync() is { Method: Method.BasicDeliver } delivery)
                await client.SendAsync(Method.BasicAck, last = delivery.Tag, NoBits);
        }

        Assert.Equal(0, (await client.DeclareAsync("own")).Messages);
    }

    [Fact]
    public async Task Properties_survive_to_and_from_AMQP_1_0()
    {
        using RawClient client = await ConnectAsync(Port);
        await client.DeclareAsync("mixed");
        Session session = await cluster.ConnectAsync(2);
        Table headers = new() { ["count"] = 3, ["flag"] = true, ["text"] = "é" };
        byte[] properties = Encode(
            unchecked((short)0xfed0), "text/plain", "gzip", headers, (byte)2, (byte)7, "corr", "back", "id",
            1_700_000_000L, "guest");

        await client.PublishAsync("", "mixed", [.. "hi"u8], properties);
        var receiver = new ReceiverLink(session, "in", "mixed");
        Message message = await receiver.ReceiveAsync(AmqpCluster.Limit);
        receiver.Accept(message);
        await receiver.CloseAsync(AmqpCluster.Limit, null);

        Properties fields = message.Properties;
        Assert.Equal(
            "text/plain gzip corr back id guest 7 hi",
            $"{fields.ContentType} {fields.ContentEncoding} {fields.CorrelationId} {fields.ReplyTo} {fields.MessageId} "
            + $"{Encoding.UTF8.GetString(fields.UserId)} {message.Header.Priority} "
            + Encoding.UTF8.GetString((byte[])message.Body));
        Assert.Equal(DateTime.UnixEpoch.AddSeconds(1_700_000_000), fields.CreationTime);
        Assert.Equal(headers, message.ApplicationProperties.Map.ToDictionary(p => (string)p.Key, p => p.Value));

        await new SenderLink(session, "out", "mixed").SendAsync(
            new Message("ho")
            {
                Header = message.Header,
                Properties = fields,
                ApplicationProperties = message.ApplicationProperties,
            },
            AmqpCluster.Limit);

        // The cancelled poll of the closed receiver may hold the message briefly.
        Reply back = null!;
        await AmqpCluster.UntilAsync(
            async () => (back = await client.GetAsync("mixed")).Method != Method.BasicGetEmpty);

        // The user-id of an AMQP 1.0 sender is not validated, so it must not appear as if it were.
        Assert.Equal([0xfe, 0xc0, .. properties[2..^6]], back.Properties);
        Assert.Equal("ho", Encoding.UTF8.GetString(back.Body));
        await session.Connection.CloseAsync(AmqpCluster.Limit, null);
    }
}
