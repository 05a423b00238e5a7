using Broker.Amqp.Rabbit;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>
/// Input that the broker refuses on an open channel 1, and its reply. RabbitMQ's reply is the same unless it is listed:
/// those are the intended differences, which docs/migrate/rabbitmq.md explains.
/// </summary>
internal static class Violations
{
    private const string Accepted = "accepted";

    private static readonly byte[] Publish = Command(1, Method.BasicPublish, Reserved, "", "nowhere", NoBits);

    public static IReadOnlyList<(string Name, byte[] Input, string Reply, string? RabbitReply)> All { get; } =
    [
        ("an unknown frame type", Frame(9, 1, []), "connection 501", null),
        ("a wrong frame end", [.. Publish[..^1], 0], "connection 501", null),
        ("a frame of 4 GiB", [1, 0, 1, 255, 255, 255, 255, 0], "connection 501", null),
        ("a heartbeat on a channel", Frame(8, 1, []), "connection 505", null),
        ("a truncated method", Command(1, Method.QueueDeclare, Reserved), "connection 501", null),
        ("a channel that is not open", Command(7, Method.TxSelect), "connection 504", null),
        ("a second channel.open", Command(1, Method.ChannelOpen, ""), "connection 504", null),
        ("a channel's method on channel 0", Command(0, Method.TxSelect), "connection 504", null),
        ("a server's method", Command(1, Method.TxSelectOk), "connection 503", null),
        ("content without a method", ContentHeader(1, 0), "connection 505", null),
        ("a method within content", [.. Publish, .. Publish], "connection 505", null),
        ("a body before its header", [.. Publish, .. Frame(3, 1, [1])], "connection 505", null),
        ("channel.flow", Command(1, Method.ChannelFlow, NoBits), "connection 540", null),
        ("a prefetch size", Command(1, Method.BasicQos, 1, (short)1, NoBits), "connection 540", null),
        ("recover without requeue", Command(1, Method.BasicRecover, NoBits), "connection 540", null),
        ("immediate", [.. Command(1, Method.BasicPublish, Reserved, "", "", (byte)2), .. ContentHeader(1, 0)],
            "connection 540", null),
        ("an unknown delivery tag", Command(1, Method.BasicAck, 5L, NoBits), "channel 406", null),
        ("a commit without tx.select", Command(1, Method.TxCommit), "channel 406", null),
        ("confirms with tx", [.. Command(1, Method.TxSelect), .. Command(1, Method.ConfirmSelect, NoBits)],
            "channel 406", null),
        ("no declared queue", Command(1, Method.QueuePurge, Reserved, "", NoBits), "channel 404", null),
        ("a reused consumer tag", [.. Declare("", 4, []), .. Consume([]), .. Consume([])], "connection 530", null),
        ("another user-id", Message((short)0x10, "root"), "channel 406", null),
        ("an invalid expiration", Message((short)0x100, "soon"), "channel 406", null),
        ("a CC that is no array", Message((short)0x2000, new Table { ["CC"] = "a" }), "channel 406", null),
        ("direct reply-to without a consumer", Message((short)0x200, "amq.rabbitmq.reply-to"), "channel 406", null),
        ("an unknown exchange type", Command(1, Method.ExchangeDeclare, Reserved, "x", "odd", NoBits, new Table()),
            "channel 406", null),
        ("a consumer priority that is no number",
            [.. Declare("", 4, []), .. Consume(new() { ["x-priority"] = "high" })], "channel 406", null),
        ("a routing key that is not UTF-8",
            [.. Command(1, Method.BasicPublish, Reserved, "", (short)0x01ff, NoBits), .. ContentHeader(1, 0)],
            "channel 406", Accepted),
        ("a stream", Declare("log", 2, new() { ["x-queue-type"] = "stream" }), "channel 406", Accepted),
        ("deeply nested headers", Message((short)0x2000, Nested(500)), "connection 502", Accepted),
        ("deeply nested arguments", Declare("", 4, Nested(500)), "connection 502", Accepted),
        ("a body of 4 EiB", [.. Publish, .. ContentHeader(1, 1L << 62)], "channel 406", "connection 505"),
        ("a body longer than declared", [.. Publish, .. ContentHeader(1, 1), .. Frame(3, 1, [1, 2])],
            "connection 501", "connection 505"),
    ];

    public static async Task<string> SendAsync(int port, byte[] input)
    {
        using RawClient client = await ConnectAsync(port);
        short channel = Math.Max(input[2], (byte)1);
        await client.WriteAsync([.. input, .. Command(channel, Method.BasicQos, 0, (short)1, NoBits)]);
        while (true)
        {
            Reply reply = await client.ReadAsync();
            if (reply.IsClose)
                return $"{(reply.Method == Method.ChannelClose ? "channel" : "connection")} {reply.Code}";
            if (reply.Method == Method.BasicQosOk)
                return Accepted;
        }
    }

    private static Table Nested(int depth) => depth == 0 ? [] : new() { ["n"] = Nested(depth - 1) };

    private static byte[] Message(params object[] properties) =>
        [.. Publish, .. ContentHeader(1, 0, Encode(properties))];

    private static byte[] Declare(string queue, byte bits, Table arguments) =>
        Command(1, Method.QueueDeclare, Reserved, queue, bits, arguments);

    private static byte[] Consume(Table arguments) =>
        Command(1, Method.BasicConsume, Reserved, "", "c", NoBits, arguments);
}
