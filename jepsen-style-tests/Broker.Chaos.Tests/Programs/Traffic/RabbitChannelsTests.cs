using System.Text;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Programs.Traffic;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traffic;

public sealed class RabbitChannelsTests : ProxyFixture
{
    private const byte Ack = 80;
    private const byte Reject = 90;
    private const byte Nack = 120;

    private protected override ClientProtocol Protocol => ClientProtocol.Amqp;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await PassAsync(Client, [.. "AMQP"u8, 0, 0, 9, 1]);
    }

    [Fact]
    public async Task A_rejected_publish_gets_a_nack_and_later_confirms_keep_the_programs_numbers()
    {
        await PassAsync(Client, [.. Call(85, 10, 0), .. Publish(1)]);
        Traffic.OnOutput = RejectedWrite.Reject;
        await Client.WriteAsync(Publish(2), Token);
        await ExpectAsync(Client, Settle(Nack, 2, 0));
        Traffic.OnOutput = null;
        await PassAsync(Client, [.. Publish(3), .. Publish(4)]);

        await Server.WriteAsync(Settle(Ack, 1, 0), Token);
        await Server.WriteAsync(Settle(Ack, 3, 1), Token);

        await ExpectAsync(Client, [.. Settle(Ack, 1, 0), .. Settle(Ack, 4, 1)]);
        Assert.Equal(("WriteSent WriteFailed", "WriteSent WriteStored"), (StepsOf(2), StepsOf(3)));
        Assert.Equal(new(0, 3, 0), Traffic.Work);
    }

    [Theory]
    [InlineData(Ack, 0, "Delivered", "Delivered Acknowledged")]
    [InlineData(Ack, 1, "Delivered Acknowledged", "Delivered Acknowledged")]
    [InlineData(Nack, 3, "Delivered Released", "Delivered Released")]
    [InlineData(Reject, 1, "Delivered", "Delivered Released")]
    [InlineData(Reject, 0, "Delivered", "Delivered Discarded")]
    public async Task A_settlement_covers_its_deliveries(byte method, byte bits, string first, string second)
    {
        await ConsumeAsync(isAutoAck: false);
        await PassAsync(Server, [.. Deliver(1), .. Deliver(2)]);

        await PassAsync(Client, Settle(method, 2, bits));

        Assert.Equal((first, second), (StepsOf(1), StepsOf(2)));
    }

    [Fact]
    public async Task An_acknowledgement_counts_as_stored_once_the_broker_has_it()
    {
        using Trap stored = Traffic.Hold(Moment.CommitStored);
        using (Trap sent = Traffic.Hold(Moment.Commit))
        {
            await Client.WriteAsync(Settle(Ack, 1, 0), Token);
            Assert.NotNull(await sent.WaitAsync(Limit, Token));
            Assert.Null(stored.First);
        }

        await ExpectAsync(Server, Settle(Ack, 1, 0));
        Assert.NotNull(await stored.WaitAsync(Limit, Token));
    }

    [Theory]
    [InlineData(21, "WriteSent WriteStored")]
    [InlineData(31, "WriteSent Aborted")]
    public async Task A_transaction_decides_its_writes(byte reply, string steps)
    {
        await PassAsync(Client, [.. Call(90, 10), .. Publish(1)]);

        await PassAsync(Server, Call(90, reply));

        Assert.Equal(steps, StepsOf(1));
    }

    [Fact]
    public async Task An_automatic_acknowledgement_is_work_but_Celerys_heartbeats_are_not()
    {
        await ConsumeAsync(isAutoAck: true);

        await PassAsync(Client, Publish(1, "celeryev"));
        await PassAsync(Server, [.. Deliver(1, "celery.pidbox"), .. Deliver(2)]);

        Assert.Equal(new(1, 0, 1), Traffic.Work);
        Assert.Equal("DeliveredSettled", StepsOf(2));
    }

    [Fact]
    public async Task A_rejected_publish_without_confirms_ends_its_connection()
    {
        Traffic.OnOutput = RejectedWrite.Reject;

        await Client.WriteAsync(Publish(1), Token);

        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(Server, 1));
        Assert.Equal("WriteUnconfirmed WriteFailed", StepsOf(1));
    }

    [Fact]
    public async Task An_internal_error_of_the_proxy_is_reported()
    {
        Traffic.Trail.FindOutputId = _ => throw new FormatException("no id");

        await Client.WriteAsync(Publish(1), Token);

        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(Server, 1));
        Assert.EndsWith("no id", Traffic.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public Task Heartbeats_and_malformed_frames_reach_the_broker() =>
        PassAsync(Client, [.. Frame(8), .. Frame(1), .. Call(60, Ack), .. Call(60, 40), .. Frame(3, 1, 2)]);

    [Theory]
    [InlineData("py-amqp", true, "Celery")]
    [InlineData("py-amqp", false, "Amqp091")]
    [InlineData("Pika Python Client Library", true, "Pika")]
    public async Task A_client_is_known_by_its_product_and_its_messages(string product, bool isTask, string library)
    {
        await PassAsync(Client, Call(10, 11, [0, 0, 0, 0, .. Field("product", product)]));
        await ConsumeAsync(isAutoAck: false);
        byte[] deliver = Call(60, 60, [.. Name("tag"), .. Long(1), 0, .. Name(""), .. Name("jobs")]);
        byte[] headers = [.. Field("chaos-id", "1"), .. isTask ? Field("task", "bill") : []];

        await PassAsync(Server, [.. deliver, .. Frame(2, [0, 60, 0, 0, .. Long(0), 0x20, 0, 0, 0, 0, 0, .. headers])]);
        await PassAsync(Client, Publish(1));

        Assert.Equal((library, library), ($"{Traffic.Trail.Clients.Reader}", $"{Traffic.Trail.Clients.Writer}"));
        Assert.Equal(["done"], Traffic.Usage.Targets);

        static byte[] Field(string name, string value) => [.. Name(name), (byte)'S', 0, 0, 0, .. Name(value)];
    }

    private static byte[] Frame(byte type, params byte[] payload) =>
        [type, 0, 1, 0, 0, 0, (byte)payload.Length, .. payload, 0xce];

    private static byte[] Call(byte type, byte method, params byte[] fields) =>
        Frame(1, [0, type, 0, method, .. fields]);

    private static byte[] Name(string name) => [(byte)name.Length, .. Encoding.ASCII.GetBytes(name)];

    private static byte[] Long(byte value) => [0, 0, 0, 0, 0, 0, 0, value];

    private static byte[] Settle(byte method, byte tag, byte bits) => Call(60, method, [.. Long(tag), bits]);

    private static byte[] Content(byte id)
    {
        byte[] headers = [0, 0, 0, 15, .. Name("chaos-id"), (byte)'S', 0, 0, 0, .. Name($"{id}")];
        return [.. Frame(2, [0, 60, 0, 0, .. Long(2), 0x20, 0, .. headers]), .. Frame(3, 1), .. Frame(3, 2)];
    }

    private static byte[] Publish(byte id, string exchange = "") =>
        [.. Call(60, 40, [0, 0, .. Name(exchange), .. Name("done"), 0]), .. Content(id)];

    private static byte[] Deliver(byte id, string exchange = "") =>
        [.. Call(60, 60, [.. Name("tag"), .. Long(id), 0, .. Name(exchange), .. Name("jobs")]), .. Content(id)];

    private async Task ConsumeAsync(bool isAutoAck)
    {
        await PassAsync(Client, Call(60, 20, [0, 0, .. Name("jobs"), 0, (byte)(isAutoAck ? 2 : 0), 0, 0, 0, 0]));
        await PassAsync(Server, Call(60, 21, Name("tag")));
        Assert.True(Traffic.Consumes);
    }
}
