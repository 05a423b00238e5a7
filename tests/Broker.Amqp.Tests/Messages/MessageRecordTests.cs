using System.Text;
using Broker.Amqp.Messages;
using Broker.Protocol.Records;
using Broker.Server.Queues.Selectors;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Tests.Messages;

public sealed class MessageRecordTests
{
    private static readonly Data Bytes = new() { Value = new ArraySegment<byte>([1, 2]) };

    [Fact]
    public void Every_section_and_type_survives_the_log()
    {
        byte[][] messages =
        [
            Sample.Everything, Sample.Text(""), Sample.Text(new string('x', 300)), Sample.Of(Bytes),
            Sample.Of(Bytes, Bytes), Sample.Of(new AmqpValue()), Sample.Of(new Header { Priority = 1 }),
            Sample.Of(new AmqpValue { Value = Bytes.Value }), Sample.Of(new AmqpSequence(new List<object> { 1, "a" })),
        ];
        Assert.All(messages, message => Assert.Equal(message, Sample.Delivered(RecordOf(message))));
        Assert.All(messages, message => Assert.Equal(message, Sample.Delivered(RoutedOf(message, exchange: ""))));
        Assert.All(messages, each => Assert.Equal(BodyOf(each), BodyOf(Sample.Delivered(RoutedOf(each, "x")))));

        static byte[] BodyOf(byte[] message) => message[Sections.Parse(message).BodyStart..];
    }

    [Fact]
    public void Kafka_sees_the_body_as_the_value_and_properties_as_text_headers()
    {
        OutgoingRecord record = RecordOf(Sample.Everything);

        Assert.Equal("alice"u8.ToArray(), record.Key!.Value.ToArray());
        Assert.Equal(
            "text=é int=-5 big=18446744073709551615 real=1.5 flag=true nothing= id=00000000-0000-0000-0000-000000000000"
            + " bytes=\ufffd time=1000 amqp.message-id=ID:1 amqp.subject=order amqp.correlation-id=42 amqp.group-id=g"
            + " broker-priority=7",
            HeadersOf(record));
        Assert.Equal("hello"u8.ToArray(), RecordOf(Sample.Text("hello")).Value!.Value.ToArray());
        Assert.Equal([1, 2], RecordOf(Sample.Of(Bytes)).Value!.Value.ToArray());
        Assert.Null(RecordOf(Sample.Of(new Header())).Value);
    }

    [Fact]
    public void A_Kafka_record_becomes_a_data_message_with_its_headers_as_properties()
    {
        var record = new OutgoingRecord("k"u8.ToArray(), "v"u8.ToArray())
        {
            Headers = [Sample.Header("a", "1"), Sample.Header("a", "2"), Sample.Header("amqp.correlation-id", "c")],
        };

        var message = Sections.Parse(Sample.Delivered(record, failures: 2));

        Assert.Equal((BodyKind.Data, "v"), (message.Kind, Encoding.UTF8.GetString(message.Body.Content)));
        Assert.Equal("k", message.Annotations.Find("x-opt-kafka-key"u8).Scalar);
        Assert.Equal(2, message.Header[Field.DeliveryCount].Integer);
        Assert.True(Selector.Parse("a = '2' AND JMSCorrelationID = 'c' AND JMSTimestamp = 1000").Matches(message));
    }

    [Fact]
    public void Delay_and_expiry_become_queue_headers() => Assert.Equal(
        "broker-deliver-at=2000 broker-ttl-ms=50 broker-expires-at=3000",
        HeadersOf(RecordOf(Sample.Text(
            "",
            new Header { Ttl = 50 },
            new MessageAnnotations { Map = { { "x-opt-delivery-time", 2000L } } },
            new Properties { AbsoluteExpiryTime = DateTime.UnixEpoch.AddSeconds(3) }))));

    [Fact]
    public void A_dead_letter_shows_its_origin_and_no_longer_expires()
    {
        OutgoingRecord record = RecordOf(Sample.Text(
            "late",
            new Header { Ttl = 50, Priority = 9 },
            new Properties { Subject = "s", AbsoluteExpiryTime = DateTime.UnixEpoch.AddSeconds(3) },
            Sample.Properties(("n", 1))));
        record = record with
        {
            Headers =
            [
                .. record.Headers!.Where(header => !header.Key.StartsWith("broker-", StringComparison.Ordinal)),
                Sample.Header(QueueHeaders.DeadLetterReason, "expired"),
            ],
        };

        var message = Sections.Parse(Sample.Delivered(record));

        Assert.True(message.Header[Field.TimeToLive].IsNull);
        Assert.True(Selector.Parse(
            "JMSExpiration = 0 AND JMSPriority = 9 AND JMSType = 's' AND n = 1 AND \"broker-dlq-reason\" = 'expired'")
            .Matches(message));
    }

    [Fact]
    public void A_redelivery_changes_only_the_header()
    {
        byte[] again = Sample.Delivered(RecordOf(Sample.Everything), failures: 3);
        int header = Sample.Of(new Header { Durable = true, Priority = 7 }).Length;

        Assert.Equal(3, Sample.FailuresOf(again));
        Assert.Equal(7, Sections.Parse(again).Header[Field.Priority].Integer);
        Assert.True(again.AsSpan().EndsWith(Sample.Everything.AsSpan(header)));
    }

    [Fact]
    public void Fuzzed_messages_are_refused_or_stored_and_fuzzed_records_are_always_delivered()
    {
        var selector = Selector.Parse("int < 0 AND text LIKE '_' OR JMSMessageID = JMSCorrelationID");
        OutgoingRecord original = RecordOf(Sample.Everything);
        (var random, int stored, int cases) = (new Random(Search.FirstNewSeed ?? 1), 0, Tier.Scale(140_000));
        for (int i = 0; i < cases; i++)
        {
            byte[] message = Sample.Mutate(Sample.Everything, random);
            if (Record.Exception(() => RecordOf(message)) is { } refusal)
            {
                Assert.IsType<AmqpFault>(refusal);
            }
            else
            {
                stored++;
                selector.Matches(Sections.Parse(Sample.Delivered(RoutedOf(message, "x"))));
                selector.Matches(Sections.Parse(Sample.Delivered(RecordOf(message), random.Next(2))));
            }

            OutgoingRecord forged = original with
            {
                Value = i % 2 == 0 ? original.Value : Sample.Mutate(original.Value!.Value.ToArray(), random),
                Headers = [new(Envelope.Header, Sample.Mutate(original.Headers![^1].Value!, random)), new("x", null)],
            };
            selector.Matches(Sections.Parse(Sample.Delivered(forged, random.Next(2))));
        }

        Assert.InRange(stored, cases / 20, cases - (cases / 20));
    }

    private static OutgoingRecord RecordOf(byte[] message) => new MessageRecord(message, origin: 1).Record;

    private static OutgoingRecord RoutedOf(byte[] message, string exchange) =>
        new RoutedMessage(new(message, origin: 1), new(exchange, "key"), isInDefaultHost: true).Record;

    private static string HeadersOf(OutgoingRecord record) => string.Join(
        ' ', record.Headers!.SkipLast(1).Select(each => $"{each.Key}={Encoding.UTF8.GetString(each.Value ?? [])}"));
}
