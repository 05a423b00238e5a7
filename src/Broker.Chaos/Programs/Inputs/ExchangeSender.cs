using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Broker.Amqp.Rabbit;
using Broker.Chaos.Clusters;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Security;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>Publishes to an exchange over AMQP 0-9-1 with confirms. After a failure, it uses the next broker.</summary>
/// <param name="onError">Gets the cause of each failure, and null after a success.</param>
internal sealed class ExchangeSender(
    Pipeline pipeline, string virtualHost, ProgramEnvironment cluster, Action<string?> onError) : IRecordSender
{
    private const byte MethodFrame = 1;
    private const byte HeaderFrame = 2;
    private const byte BodyFrame = 3;
    private const byte FrameEnd = 0xCE;
    private const int FrameOverhead = 8;
    private const int MaxFrameBytes = 128 << 10;
    private const byte Channel = 1;
    private const byte Persistent = 2;

    private static readonly TimeSpan ConfirmTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private Stream? _stream;
    private int _connections;

    public async Task<bool> SendAsync(int partition, long id, CancellationToken token)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(ConfirmTimeout);
        try
        {
            if (_stream is null)
                await ConnectAsync(cluster.Amqp[_connections++ % cluster.Amqp.Count], limit.Token);
            await CallAsync(Publish(pipeline.Ids.Write(new("", partition), id), id), Method.BasicAck, limit.Token);
            onError(null);
            return true;
        }
        catch (Exception failure)
            when (failure is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            onError($"cannot publish to {pipeline.Input}: {failure.Message}");
            await DisposeAsync();
            await Deadline.SleepAsync(RetryDelay, token);
            return false;
        }
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _stream, null)?.DisposeAsync() ?? default;

    private static byte[] Number(int value) =>
        [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    private static byte[] Short(string text) =>
        [(byte)Encoding.UTF8.GetByteCount(text), .. Encoding.UTF8.GetBytes(text)];

    private static byte[] Long(byte[] bytes) => [.. Number(bytes.Length), .. bytes];

    private static byte[] Frame(byte type, byte channel, byte[] payload) =>
        [type, 0, channel, .. Long(payload), FrameEnd];

    private static byte[] Frame(byte channel, Method method, byte[] fields) =>
        Frame(MethodFrame, channel, [.. Number((int)method), .. fields]);

    private byte[] Publish(ProducerRecord record, long id)
    {
        byte[] body = record.Value!.Value.ToArray();
        byte[] headers =
            [.. record.Headers!.SelectMany(each => (byte[])[.. Short(each.Key), (byte)'S', .. Long(each.Value!)])];
        string type = body switch
        {
            [(byte)'{' or (byte)'[', ..] => "application/json",
            [0, ..] => "application/octet-stream",
            _ => "text/plain",
        };

        // The flags select content-type, headers, delivery-mode and message-id.
        byte[] properties = [0xB0, 0x80, .. Short(type), .. Long(headers), Persistent, .. Short($"{id}")];
        return
        [
            .. Frame(Channel, Method.BasicPublish, [0, 0, .. Short(pipeline.Input!), .. Short(pipeline.RoutingKey), 0]),
            .. Frame(HeaderFrame, Channel, [0, 60, 0, 0, .. Number(0), .. Number(body.Length), .. properties]),
            .. body.Chunk(MaxFrameBytes - FrameOverhead).SelectMany(part => Frame(BodyFrame, Channel, part)),
        ];
    }

    private async Task ConnectAsync(HostAndPort broker, CancellationToken token)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(broker.Host, broker.Port, token);
            _stream = new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        if (cluster.Connection.Tls?.CaFile is { } authority)
        {
            SslStream tls = new(_stream);
            _stream = tls;
            await tls.AuthenticateAsClientAsync(
                new() { TargetHost = broker.Host, CertificateChainPolicy = Certificates.LoadTrust(authority, null) },
                token);
        }

        string login = cluster.Connection.Sasl is { } sasl ? $"\0{sasl.Username}\0{sasl.Password}" : "\0guest\0guest";
        byte[] start = [.. Long([]), .. Short("PLAIN"), .. Long(Encoding.UTF8.GetBytes(login)), .. Short("en_US")];
        await CallAsync([.. "AMQP"u8, 0, 0, 9, 1], Method.ConnectionStart, token);
        await CallAsync(Frame(0, Method.ConnectionStartOk, start), Method.ConnectionTune, token);
        byte[] limits = [0, Channel, .. Number(MaxFrameBytes), 0, 0];
        await _stream.WriteAsync(Frame(0, Method.ConnectionTuneOk, limits), token);
        await RequestAsync(0, Method.ConnectionOpen, [.. Short(virtualHost), 0, 0]);
        await RequestAsync(Channel, Method.ChannelOpen, [0]);
        await RequestAsync(Channel, Method.ConfirmSelect, [0]);

        // The reply to each of these has the next method id.
        Task RequestAsync(byte channel, Method method, byte[] fields) =>
            CallAsync(Frame(channel, method, fields), method + 1, token);
    }

    private async Task CallAsync(byte[] request, Method reply, CancellationToken token)
    {
        await _stream!.WriteAsync(request, token);
        byte[] header = new byte[FrameOverhead - 1];
        for (Method? method = null; method != reply;)
        {
            await _stream.ReadExactlyAsync(header, token);
            uint length = BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(3));
            if (header[0] == 'A' || length > MaxFrameBytes)
                throw new IOException("the broker does not support AMQP 0-9-1");
            byte[] payload = new byte[length + 1];
            await _stream.ReadExactlyAsync(payload, token);
            method = header[0] == MethodFrame ? (Method)BinaryPrimitives.ReadInt32BigEndian(payload) : null;
            if (method is Method.ConnectionClose or Method.ChannelClose)
                throw new IOException(Encoding.UTF8.GetString(payload, 7, payload[6]));
            if (method is Method.BasicNack)
                throw new IOException("the broker refused the message");
        }
    }
}
