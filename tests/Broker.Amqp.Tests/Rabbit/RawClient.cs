using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Broker.Amqp.Rabbit;
using Broker.Metadata.Fields;
using Broker.Server.Exchanges.Messaging.Messages;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>A field table, for <see cref="RawClient.Encode"/>.</summary>
internal sealed class Table : Dictionary<string, object>
{
    public override string ToString() => $"{{{string.Join(", ", this)}}}";
}

/// <summary>A method from the server, with its content if it has any.</summary>
internal sealed record Reply(Method Method, byte[] Fields)
{
    public byte[] Properties { get; init; } = [];

    public byte[] Body { get; init; } = [];

    public bool IsClose => Method is Method.ChannelClose or Method.ConnectionClose;

    public int Code => BinaryPrimitives.ReadUInt16BigEndian(Fields);

    public string Text => Encoding.UTF8.GetString(Fields, 3, Fields[2]);

    public long Tag =>
        BinaryPrimitives.ReadInt64BigEndian(Fields.AsSpan(Method == Method.BasicDeliver ? 1 + Fields[0] : 0));

    /// <summary>The ready messages in a queue.declare-ok.</summary>
    public int Messages => BinaryPrimitives.ReadInt32BigEndian(Fields.AsSpan(^8));

    /// <summary>Everything but the text of an error, the order of headers, and the times in them.</summary>
    public override string ToString() => IsClose
        ? $"{Method} {Code} {(Method)BinaryPrimitives.ReadInt32BigEndian(Fields.AsSpan(^4))}"
        : $"{Method} {Show(Fields)} {ShowProperties()} {Show(Body)}".TrimEnd();

    private static string Show(byte[] bytes) =>
        string.Concat(bytes.Select(b => b is >= 32 and < 127 ? $"{(char)b}" : b == 0 ? "_" : $"<{b}>"));

    private static string Show(FieldValue value) => value switch
    {
        { AsTable: { } map } => $"({string.Join(' ', map.Fields.Select(f => $"{f.Name}={Show(f.Value)}").Order())})",
        { Kind: FieldKind.Array } => $"[{string.Join(' ', value.Items.Select(Show))}]",
        _ => $"{(char)value.Kind}:{(value.Kind == FieldKind.Timestamp ? "" : value)}",
    };

    private string ShowProperties() => BasicProperties.TryParse(Properties) is { Headers: { } headers } parsed
        ? Show((parsed with { Headers = null }).ToBytes()) + Show(FieldValue.Of(headers))
        : Show(Properties);
}

/// <summary>An AMQP 0-9-1 client that sends whatever a test asks for. It has its own encoder.</summary>
internal sealed class RawClient : IDisposable
{
    public const short Reserved = 0;
    public const byte NoBits = 0;

    public static readonly byte[] Header = [.. "AMQP\0\0\u0009\u0001"u8];

    private readonly TcpClient _socket = new() { NoDelay = true };
    private string _api = "";

    /// <summary>A test may wrap it in TLS.</summary>
    public Stream Stream { get; set; } = Stream.Null;

    /// <summary>The channel on which the next methods are sent.</summary>
    public short Channel { get; set; }

    public static async Task<RawClient> DialAsync(int port)
    {
        var client = new RawClient();
        await client._socket.ConnectAsync(IPAddress.Loopback, port);
        client.Stream = client._socket.GetStream();
        return client;
    }

    /// <summary>An open connection with channel 1.</summary>
    public static async Task<RawClient> ConnectAsync(int port, int frameMax = 131_072, string api = "")
    {
        RawClient client = await DialAsync(port);
        client._api = api;
        Assert.Equal(Method.ConnectionTune, (await client.LogInAsync()).Method);
        Assert.Equal(Method.ChannelOpenOk, (await client.OpenAsync(frameMax)).Method);
        return client;
    }

    /// <summary>Integers have their own width. A string is a short string, and a byte array a long one.</summary>
    public static byte[] Encode(params object[] fields) => [.. fields.SelectMany<object, byte>(field => field switch
    {
        byte octet => [octet],
        short number => [(byte)(number >> 8), (byte)number],
        int number => Encode((short)(number >> 16), (short)number),
        long number => Encode((int)(number >> 32), (int)number),
        string text => [(byte)Encoding.UTF8.GetByteCount(text), .. Encoding.UTF8.GetBytes(text)],
        byte[] bytes => [.. Encode(bytes.Length), .. bytes],
        _ => Encode(((Table)field).SelectMany(pair => Encode(pair.Key).Concat(Typed(pair.Value))).ToArray()),
    })];

    public static byte[] Frame(byte type, short channel, byte[] payload) => Encode(type, channel, payload, (byte)0xce);

    public static byte[] Command(short channel, Method method, params object[] fields) =>
        Frame(1, channel, Encode([(int)method, .. fields]));

    public static byte[] ContentHeader(short channel, long size, byte[]? properties = null) =>
        Frame(2, channel, [.. Encode((short)60, Reserved, size), .. properties ?? [0, 0]]);

    public async Task<Reply> LogInAsync(string mechanism = "PLAIN", string response = "\0guest\0guest")
    {
        await WriteAsync(Header);
        Assert.Equal(Method.ConnectionStart, (await ReadAsync()).Method);
        Table capabilities = new()
        {
            ["authentication_failure_close"] = true,
            ["connection.blocked"] = true,
            ["consumer_cancel_notify"] = true,
        };
        Table client = new() { ["capabilities"] = capabilities, ["client_api"] = _api };
        return await CallAsync(Method.ConnectionStartOk, client, mechanism, Encoding.UTF8.GetBytes(response), "en_US");
    }

    public async Task<Reply> OpenAsync(int frameMax = 131_072, string host = "/")
    {
        await SendAsync(Method.ConnectionTuneOk, (short)2047, frameMax, (short)0);
        Reply reply = await CallAsync(Method.ConnectionOpen, host, "", NoBits);
        return reply.IsClose ? reply : await OpenChannelAsync(1);
    }

    public Task<Reply> OpenChannelAsync(short channel)
    {
        Channel = channel;
        return CallAsync(Method.ChannelOpen, "");
    }

    public async Task WriteAsync(byte[] bytes) => await Stream.WriteAsync(bytes);

    public Task SendAsync(Method method, params object[] fields) =>
        WriteAsync(Command(method < Method.ChannelOpen ? Reserved : Channel, method, fields));

    public async Task<Reply> CallAsync(Method method, params object[] fields)
    {
        await SendAsync(method, fields);
        return await ReadAsync();
    }

    /// <param name="bits">1: passive, 2: durable, 4: exclusive, 8: auto-delete.</param>
    public Task<Reply> DeclareAsync(string queue, byte bits = 2, Table? arguments = null) =>
        CallAsync(Method.QueueDeclare, Reserved, queue, bits, arguments ?? []);

    public Task<Reply> GetAsync(string queue, bool noAck = true) =>
        CallAsync(Method.BasicGet, Reserved, queue, Convert.ToByte(noAck));

    /// <param name="bits">1: no-local, 2: no-ack, 4: exclusive.</param>
    public Task<Reply> ConsumeAsync(string queue, byte bits = 0, string tag = "c") =>
        CallAsync(Method.BasicConsume, Reserved, queue, tag, bits, new Table());

    /// <param name="bits">1: mandatory, 2: immediate.</param>
    public Task PublishAsync(string exchange, string key, byte[] body, byte[]? properties = null, byte bits = 0) =>
        WriteAsync(
        [
            .. Command(Channel, Method.BasicPublish, Reserved, exchange, key, bits),
            .. ContentHeader(Channel, body.Length, properties),
            .. body.Chunk(4088).SelectMany(part => Frame(3, Channel, part)),
        ]);

    /// <exception cref="IOException">The server has closed the socket.</exception>
    public async Task<Reply> ReadAsync()
    {
        byte[] payload = await ReadFrameAsync(1);
        var reply = new Reply((Method)BinaryPrimitives.ReadInt32BigEndian(payload), payload[4..]);
        if (reply.Method is not (Method.BasicDeliver or Method.BasicGetOk or Method.BasicReturn))
            return reply;

        byte[] header = await ReadFrameAsync(2);
        List<byte> body = [];
        while (body.Count < BinaryPrimitives.ReadInt64BigEndian(header.AsSpan(4)))
            body.AddRange(await ReadFrameAsync(3));
        return reply with { Properties = header[12..], Body = [.. body] };
    }

    public void Dispose() => _socket.Dispose();

    private static byte[] Typed(object value) => value switch
    {
        bool flag => [(byte)'t', Convert.ToByte(flag)],
        int => Encode((byte)'I', value),
        long => Encode((byte)'l', value),
        string text => Encode((byte)'S', Encoding.UTF8.GetBytes(text)),
        object[] items => Encode((byte)'A', items.SelectMany(Typed).ToArray()),
        _ => Encode((byte)'F', value),
    };

    private async Task<byte[]> ReadFrameAsync(byte type)
    {
        using var deadline = new CancellationTokenSource(AmqpCluster.Limit);
        byte[] header = new byte[7];
        while (true)
        {
            await Stream.ReadExactlyAsync(header, deadline.Token);
            byte[] rest = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(3)) + 1];
            await Stream.ReadExactlyAsync(rest, deadline.Token);
            if (header[0] == 8)
                continue;
            Assert.Equal((type, (byte)0xce), (header[0], rest[^1]));
            return rest[..^1];
        }
    }
}
