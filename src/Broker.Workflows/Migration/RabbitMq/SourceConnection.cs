using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Threading.Channels;
using Broker.Amqp.Rabbit;
using Broker.Metadata.Fields;
using static Broker.Workflows.Migration.RabbitMq.SourceFrames;

namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>The source refused a method, or the connection to it failed.</summary>
/// <param name="code">The reply code; 0 if the source sent none.</param>
internal sealed class SourceException(string message, uint code = 0) : IOException(message)
{
    public const uint NotFound = 404;

    public uint Code => code;

    /// <summary>Whether it closed only the channel.</summary>
    public bool KeepsConnection { get; init; }
}

/// <summary>
/// An AMQP 0-9-1 connection with one channel, for one caller at a time. It never reconnects, because acknowledgements
/// would then name other messages. Every failure is a <see cref="SourceException"/>.
/// </summary>
internal sealed class SourceConnection : IAsyncDisposable
{
    private const byte HeartbeatSeconds = 60;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(2 * HeartbeatSeconds);

    private readonly TcpClient _socket = new() { NoDelay = true };
    private readonly SemaphoreSlim _writing = new(1);
    private readonly CancellationTokenSource _ended = new();

    /// <summary>Bounded by the caller's requests and prefetch.</summary>
    private readonly Channel<SourceReply> _replies = Channel.CreateUnbounded<SourceReply>();
    private Stream _stream = Stream.Null;
    private Stream _input = Stream.Null;
    private Task _background = Task.CompletedTask;
    private bool _isOpen;

    public string? Product { get; private set; }

    public int MaxFrameBytes { get; private set; }

    /// <summary>For each reply and each write.</summary>
    public TimeSpan Timeout { get; set; } = ConnectTimeout;

    public async Task OpenAsync(SourceAddress address, string name, CancellationToken token)
    {
        await ConnectAsync(address, token);
        _input = new BufferedStream(_stream, 64 << 10);
        _background = Task.WhenAll(ReadAsync(), SendHeartbeatsAsync());
        Product = (await CallAsync([.. "AMQP"u8, 0, 0, 9, 1], Method.ConnectionStart, token)).Text;
        var client = FieldTable.Of(
            ("product", FieldValue.Of("broker-cli")), ("connection_name", FieldValue.Of(name)),
            ("capabilities", FieldValue.Of(FieldTable.Of(("authentication_failure_close", FieldValue.Of(true))))));
        byte[] login =
        [
            .. LongString(client.Encoded.Span), .. ShortString("PLAIN"),
            .. LongString(Encoding.UTF8.GetBytes($"\0{address.User}\0{address.Password}")), .. ShortString("en_US"),
        ];
        uint offered = (await CallAsync(Of(Method.ConnectionStartOk, login), Method.ConnectionTune, token)).Number;
        MaxFrameBytes = offered is >= RabbitFrames.MinFrameBytes and <= int.MaxValue
            ? (int)offered
            : RabbitFrames.MaxFrameBytes;
        await SendAsync(Of(Method.ConnectionTuneOk, [0, 1, .. Number((ulong)MaxFrameBytes, 4), 0, HeartbeatSeconds]));
        byte[] open = Of(Method.ConnectionOpen, [.. ShortString(address.VirtualHost), 0, 0]);
        await CallAsync(open, Method.ConnectionOpenOk, token);
        await CallAsync(Of(Method.ChannelOpen, 0), Method.ChannelOpenOk, token);
        (_isOpen, Timeout) = (true, SilenceTimeout);
    }

    public async Task<SourceReply> CallAsync(byte[] frames, Method expected, CancellationToken token = default)
    {
        await SendAsync(frames);
        SourceReply reply = await ReceiveAsync(token);
        return reply.Method == expected ? reply : throw new SourceException($"it sent {reply.Method}, not {expected}");
    }

    public async Task SendAsync(byte[] frames)
    {
        await _writing.WaitAsync();
        try
        {
            using CancellationTokenSource limit = new(Timeout);
            await _stream.WriteAsync(frames, limit.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            _isOpen = false;
            throw new SourceException(e is IOException ? e.Message : "it does not read from the connection");
        }
        finally
        {
            _writing.Release();
        }
    }

    public async Task<SourceReply> ReceiveAsync(CancellationToken token = default) =>
        await TryReceiveAsync(Timeout, token)
        ?? throw new SourceException($"it did not respond within {Timeout.TotalSeconds} s");

    /// <summary>Null after the timeout.</summary>
    public async Task<SourceReply?> TryReceiveAsync(TimeSpan timeout, CancellationToken token = default)
    {
        if (!_replies.Reader.TryRead(out SourceReply? reply))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
            limit.CancelAfter(timeout);
            try
            {
                reply = await _replies.Reader.ReadAsync(limit.Token);
            }
            catch (OperationCanceledException) when (!token.IsCancellationRequested)
            {
                return null;
            }
            catch (ChannelClosedException e)
            {
                _isOpen = false;
                throw new SourceException(e.InnerException!.Message);
            }
        }

        if (reply.Method is not (Method.ChannelClose or Method.ConnectionClose))
            return reply;
        _isOpen &= reply.Method == Method.ChannelClose;

        // After an error of the channel, the next method needs a new one.
        if (_isOpen)
            await SendAsync([.. Of(Method.ChannelCloseOk), .. Of(Method.ChannelOpen, 0)]);
        if (_isOpen && (await ReceiveAsync(token)).Method != Method.ChannelOpenOk)
            _isOpen = false;
        throw new SourceException(reply.Text!, reply.Number) { KeepsConnection = _isOpen };
    }

    /// <summary>Waits until the source has read the acknowledgements. Other messages return to their queue.</summary>
    public async ValueTask DisposeAsync()
    {
        Timeout = CloseTimeout;
        if (_isOpen)
            await CloseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _ended.CancelAsync();
        await _background.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _input.DisposeAsync();
        await _stream.DisposeAsync();
        _socket.Dispose();
        _writing.Dispose();
        _ended.Dispose();
    }

    private async Task CloseAsync()
    {
        foreach (Method close in (Method[])[Method.ChannelClose, Method.ConnectionClose])
        {
            await SendAsync(Of(close, 0, 200, 0, 0, 0, 0, 0));
            SourceReply reply;
            do
            {
                reply = await ReceiveAsync();
            }
            while (reply.Method is not (Method.ChannelCloseOk or Method.ConnectionCloseOk));
        }
    }

    private async Task ConnectAsync(SourceAddress address, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(ConnectTimeout);
        try
        {
            await _socket.ConnectAsync(address.Host, address.Port, limit.Token);
            _stream = address.UsesTls ? new SslStream(_socket.GetStream()) : _socket.GetStream();
            if (_stream is SslStream tls)
                await tls.AuthenticateAsClientAsync(new() { TargetHost = address.Host }, limit.Token);
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException)
        {
            throw new SourceException(e.GetBaseException().Message);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw new SourceException($"it did not respond within {ConnectTimeout.TotalSeconds} s");
        }
    }

    private async Task ReadAsync()
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        try
        {
            Heard();
            while (true)
                _replies.Writer.TryWrite(await SourceFrames.ReadAsync(_input, Heard, silence.Token));
        }
        catch (Exception e)
        {
            _replies.Writer.Complete(e switch
            {
                EndOfStreamException => new IOException("it closed the connection"),
                OperationCanceledException => new IOException("it stopped sending heartbeats"),
                _ => e,
            });
        }

        void Heard() => silence.CancelAfter(SilenceTimeout);
    }

    private async Task SendHeartbeatsAsync()
    {
        using PeriodicTimer timer = new(TimeSpan.FromSeconds(HeartbeatSeconds / 4));
        while (await timer.WaitForNextTickAsync(_ended.Token))
            await SendAsync(Of(FrameKind.Heartbeat, 0, []));
    }
}
