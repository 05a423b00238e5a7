using Broker.Chaos.Network;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Programs.Traffic;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traffic;

/// <summary>A library encodes and decodes the frames. The program uses channel 3, and the broker channel 5.</summary>
public sealed class AmqpSessionsTests : ProxyFixture
{
    private protected override ClientProtocol Protocol => ClientProtocol.Amqp;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        byte[] headers = [.. "AMQP"u8, 3, 1, 0, 0, .. "AMQP"u8, 0, 1, 0, 0];
        Begin begin = new() { NextOutgoingId = 0, IncomingWindow = 9, OutgoingWindow = 9 };
        await PassAsync(Client, [.. headers, .. Frame(3, Encode(begin))]);
        begin.RemoteChannel = 3;
        await PassAsync(Server, [.. headers, .. Frame(5, Encode(begin))]);
    }

    [Fact]
    public async Task A_rejected_send_is_aborted_at_the_broker_in_its_last_frame()
    {
        byte[] message = Message(1);
        Traffic.OnOutput = RejectedWrite.Reject;
        await PassAsync(Client, Send(3, new() { Handle = 2, DeliveryId = 7, More = true }, message[..5]));

        await Client.WriteAsync(Send(3, new() { Handle = 2 }, message[5..]), Token);

        Assert.True(await ReadCommandAsync(Server, 3) is Transfer { Handle: 2, DeliveryId: 7, Aborted: true });
        Assert.True(await ReadCommandAsync(Client, 5) is Disposition { First: 7, Settled: true, State: Rejected });
        Assert.Equal("WriteSent WriteFailed", StepsOf(1));
    }

    [Fact]
    public async Task A_dropped_outcome_closes_the_connection()
    {
        await PassAsync(Client, Send(3, new() { Handle = 0, DeliveryId = 0 }, Message(1)));
        using (Trap trap = Traffic.Hold(Moment.OutputStored))
        {
            await Server.WriteAsync(Settle(5, 0, 0, new Accepted()), Token);
            (await trap.WaitAsync(Limit, Token))!.IsDropped = true;
        }

        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(Client, 1));
        Assert.Equal("WriteSent WriteStored ResponseLost", StepsOf(1));
    }

    [Fact]
    public async Task A_disposition_covers_its_range()
    {
        for (uint id = 1; id <= 4; id++)
            await PassAsync(Server, Send(5, new() { Handle = 0, DeliveryId = id, Settled = id == 4 }, Message(id)));

        await PassAsync(Client, [.. Settle(3, 1, 2, new Accepted()), .. Settle(3, 3, 3, new Modified())]);

        Assert.Equal(
            ["Delivered Acknowledged", "Delivered Acknowledged", "Delivered Released", "DeliveredSettled"],
            Enumerable.Range(1, 4).Select(id => StepsOf(id)));
    }

    [Fact]
    public async Task A_transaction_commits_its_sends_and_acknowledgements_together()
    {
        TransactionalState state = new() { TxnId = new([1]), Outcome = new Accepted() };
        byte[] discharge = [0, 0x53, 0x77, .. Encode(new Discharge { TxnId = state.TxnId })];
        await PassAsync(Server, Send(5, new() { Handle = 0, DeliveryId = 0 }, Message(1)));
        await PassAsync(Client, Send(3, new() { Handle = 1, DeliveryId = 0, State = state }, Message(1)));
        await PassAsync(Server, Settle(5, 0, 0, state));
        await PassAsync(Client, Settle(3, 0, 0, state));
        await PassAsync(Client, Send(3, new() { Handle = 2, DeliveryId = 1 }, discharge));

        await PassAsync(Server, Settle(5, 1, 1, new Accepted()));

        Assert.Equal("Delivered WriteSent CommitSent WriteStored Committed", StepsOf(1));
        Assert.True(Traffic.Seen.HasFlag(Moment.TransactionCommit | Moment.TransactionStored));
        Assert.Equal(Moment.None, Traffic.Seen & (Moment.Commit | Moment.OutputStored));
    }

    [Fact]
    public Task Heartbeats_and_malformed_frames_reach_the_broker() =>
        PassAsync(Client, [.. Frame(3, []), .. Frame(3, [0, 0x53, 0x14, 0xc0, 9]), .. Frame(3, new byte[200])]);

    private static byte[] Encode(AmqpDescribed value)
    {
        using ByteBuffer buffer = new(256, autoGrow: true);
        value.Encode(buffer);
        return buffer.Buffer.AsSpan(buffer.Offset, buffer.Length).ToArray();
    }

    private static byte[] Frame(byte channel, byte[] body) =>
        [0, 0, 0, (byte)(body.Length + 8), 2, 0, 0, channel, .. body];

    private static byte[] Send(byte channel, Transfer transfer, byte[] payload) =>
        Frame(channel, [.. Encode(transfer), .. payload]);

    private static byte[] Settle(byte channel, uint first, uint last, DeliveryState state) =>
        Frame(channel, Encode(new Disposition { Role = true, First = first, Last = last, State = state }));

    private static byte[] Message(uint id) =>
        [.. Encode(new ApplicationProperties { Map = { ["chaos-id"] = id } }), .. Encode(new AmqpValue { Value = "" })];

    private async Task<AmqpDescribed> ReadCommandAsync(Stream stream, byte channel)
    {
        byte[] header = await ReadAsync(stream, 8);
        Assert.Equal(channel, header[7]);
        using ByteBuffer body = new(new ArraySegment<byte>(await ReadAsync(stream, header[3] - 8)));
        return AmqpCodec.DecodeAmqpDescribed(body);
    }
}
