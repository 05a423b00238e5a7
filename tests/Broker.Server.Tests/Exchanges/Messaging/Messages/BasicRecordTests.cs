using System.Text;
using Broker.Metadata;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;
using Xunit;

namespace Broker.Server.Tests.Exchanges.Messaging.Messages;

public sealed class BasicRecordTests
{
    private static readonly BasicProperties Properties = new BasicProperties
    {
        Headers = FieldTable.Of(("n", FieldValue.Of(7)), ("l", FieldValue.OfArray([FieldValue.Of("a"), default]))),
        Priority = 3,
        Expiration = "50",
        Timestamp = 9,
    }.With(BasicField.Type, [.. "order"u8]).With(BasicField.CorrelationId, [0xff]);

    private static readonly BasicMessage Message = new("x", "k", Properties.ToBytes(), "body"u8.ToArray());

    private static QueueImage Queue => ClusterImage.Empty.QueueOf(
        new("/", "q", Arguments: FieldTable.Of(("x-dead-letter-exchange", FieldValue.Of("")))));

    [Fact]
    public void Other_protocols_see_text_headers_and_this_one_the_same_bytes()
    {
        OutgoingRecord record = BasicRecord.Write(Message, Properties);
        Assert.Equal(
            "n=7 l=[\"a\",null] amqp.correlation-id=? amqp.subject=order amqp.timestamp=9 broker-priority=3 "
            + "broker-ttl-ms=50 amqp.exchange=x amqp.routing-key=k",
            string.Join(' ', record.Headers!.SkipLast(1).Select(h => $"{h.Key}={Encoding.ASCII.GetString(h.Value!)}")));
        Assert.Equal(
            "01000178016B000000002D60" + "00000015016E4900000007016C4100000007530000000161560301FF023530"
            + "0000000000000009056F72646572",
            Convert.ToHexString(record.Headers![^1].Value!));

        BasicMessage read = Read([.. record.Headers]);
        Assert.Equal(("x", "k", Properties), (read.Exchange, read.RoutingKey, BasicProperties.Parse(read.Properties)));
    }

    [Fact]
    public void Headers_of_other_protocols_become_properties()
    {
        KeyValuePair<string, byte[]?>[] added = [new("amqp.message-id", [(byte)'m']), new("b", [0xff])];
        BasicMessage foreign = Read(added);
        BasicMessage copied = Read([.. BasicRecord.Write(Message, Properties).Headers!, .. added]);
        var binary = FieldValue.From(FieldKind.Bytes, added[1].Value);
        Assert.Equal(("", "q"), (foreign.Exchange, foreign.RoutingKey));
        Assert.Equal(
            new() { DeliveryMode = 2, MessageId = "m", Headers = FieldTable.Of(("b", binary)) },
            BasicProperties.Parse(foreign.Properties));
        Assert.Equal(
            Properties with { MessageId = "m", Headers = Properties.Headers!.Value.With("b", binary) },
            BasicProperties.Parse(copied.Properties));
    }

    [Fact]
    public void Any_envelope_gives_a_message_that_can_be_delivered_and_dead_lettered()
    {
        var random = new Random(1);
        for (int i = 0; i < 5000; i++)
        {
            byte[] envelope = BasicRecord.Write(Message, Properties).Headers![^1].Value!;
            envelope[random.Next(envelope.Length)] = (byte)random.Next(256);
            int length = i % 4 == 0 ? random.Next(envelope.Length) : envelope.Length;
            BasicMessage read = Read([new(BasicRecord.Envelope, envelope[..length])]);
            BasicMessage dead = DeathHistory.Add(read, Queue, "expired", 1);
            OutgoingRecord letter = BasicRecord.Write(dead, BasicProperties.Parse(dead.Properties));
            Assert.True(Read([.. letter.Headers!]).IsDeadLetter);
        }
    }

    [Theory]
    [InlineData("rejected", true)]
    [InlineData("expired", false)]
    public void Only_a_history_that_ends_with_a_rejection_cannot_start_a_cycle(string reason, bool isHarmless)
    {
        var headers = BasicProperties.Parse(DeathHistory.Add(Message, Queue, reason, 1).Properties).Headers!.Value;

        Assert.Equal(isHarmless, DeathHistory.EndsWithRejection(headers));
        Assert.Equal(!isHarmless, DeathHistory.IsCycle(headers, "q"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("-1")]
    [InlineData("1.5")]
    [InlineData("315360000001")]
    public void An_invalid_expiration_is_refused(string text) =>
        Assert.Throws<ReplyException>(() => BasicRecord.Write(Message, new() { Expiration = text }));

    private static BasicMessage Read(KeyValuePair<string, byte[]?>[] headers)
    {
        using var builder = new RecordBatchBuilder();
        using var reader = new RecordBatchReader();
        OutgoingRecord record = new(null, Message.Body) { Headers = headers };
        builder.Append(0, record.Key, record.Value, record.Headers);
        reader.Open(builder.Build());
        Assert.True(reader.TryRead(out RecordView view));
        return BasicRecord.Read(IncomingRecord.Of(view, 0), "q");
    }
}
