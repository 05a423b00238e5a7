using System.Text;
using Broker.Amqp.Messages;
using Broker.Amqp.Selectors;
using Broker.Amqp.Wire;
using Broker.Protocol.Records;
using Broker.Server.Queues.Selectors;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Tests.Support;

/// <summary>Messages and records for tests. Messages are encoded by the codec library.</summary>
internal static class Sample
{
    public static byte[] Everything { get; } = Of(
        new Header { Durable = true, Priority = 7 },
        new DeliveryAnnotations { Map = { { "x-opt-hop", 1 } } },
        new MessageAnnotations { Map = { { "x-opt-kafka-key", "alice" }, { "x-opt-jms-msg-type", (sbyte)5 } } },
        new Properties { MessageId = "ID:1", CorrelationId = 42UL, Subject = "order", GroupId = "g" },
        Properties(
            ("text", "é"), ("int", -5), ("big", ulong.MaxValue), ("real", 1.5), ("flag", true), ("nothing", null),
            ("id", Guid.Empty), ("bytes", new ArraySegment<byte>([0xff])), ("time", DateTime.UnixEpoch.AddSeconds(1))),
        new AmqpValue { Value = new List<object> { 1, new AmqpMap { { new MapKey("k"), new[] { 1L, 2L } } } } },
        new Footer { Map = { { "x-opt-sum", 9 } } });

    public static byte[] Of(params AmqpDescribed[] sections)
    {
        using var buffer = new ByteBuffer(1024, autoGrow: true);
        Array.ForEach(sections, section => section.Encode(buffer));
        return buffer.Buffer.AsSpan(buffer.Offset, buffer.Length).ToArray();
    }

    public static byte[] Text(string body, params AmqpDescribed[] sections) =>
        Of([.. sections, new AmqpValue { Value = body }]);

    public static ApplicationProperties Properties(params (string Name, object? Value)[] entries)
    {
        var section = new ApplicationProperties();
        Array.ForEach(entries, entry => section.Map.Add(entry.Name, entry.Value));
        return section;
    }

    public static string TextOf(byte[] message) => Encoding.UTF8.GetString(Sections.Parse(message).Body.Content);

    public static long FailuresOf(byte[] message) => Sections.Parse(message).Header[Field.DeliveryCount].Integer ?? 0;

    public static KeyValuePair<string, byte[]?> Header(string name, string value) =>
        new(name, Encoding.UTF8.GetBytes(value));

    /// <summary>The record as a reader gets it from a batch.</summary>
    public static IncomingRecord Stored(OutgoingRecord record, long offset = 0, long timestamp = 1000)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(timestamp, record.Key, record.Value, record.Headers);
        using var reader = new RecordBatchReader();
        reader.Open(builder.Build());
        reader.TryRead(out RecordView view);
        return new IncomingRecord(0, offset, timestamp)
        {
            Key = record.Key,
            Value = record.Value,
            HeaderCount = view.HeaderCount,
            HeaderBytes = view.HeaderBytes.ToArray(),
        };
    }

    public static bool Matches(this Selector selector, in Sections message)
    {
        object?[] values = new object?[selector.Identifiers.Count];
        MessageProperties.Read(message, selector.Identifiers, values);
        return selector.IsTrueFor(values);
    }

    public static byte[] Delivered(OutgoingRecord record, int failures = 0)
    {
        var message = new WireBuffer();
        RecordMessage.Write(Stored(record), failures, message);
        return [.. message.Written];
    }

    /// <summary>Overwrites, inserts or removes a few bytes.</summary>
    public static byte[] Mutate(byte[] original, Random random)
    {
        List<byte> bytes = [.. original];
        for (int edits = random.Next(1, 4); edits > 0 && bytes.Count > 0; edits--)
        {
            int at = random.Next(bytes.Count), kind = random.Next(8);
            byte value = random.Next(2) == 0 ? (byte)random.Next(256) : original[random.Next(original.Length)];
            if (kind == 0)
                bytes.RemoveAt(at);
            else if (kind == 1)
                bytes.Insert(at, value);
            else
                bytes[at] = value;
        }

        return [.. bytes];
    }
}
