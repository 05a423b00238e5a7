using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Broker.Replication;
using Broker.Server.Security;
using Broker.Server.Security.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Broker.Server.Http;

/// <summary>
/// HTTPS with the broker's reloadable certificates and its handshake queue. Kestrel's own TLS would start every
/// handshake at once, on the thread pool that the brokers' handshakes and timers need.
/// </summary>
internal static class KestrelTls
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The time from the broker's part of the handshake to the response to the first request.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    /// <summary>Does nothing unless <c>http.ssl.enable</c> is set.</summary>
    public static void Configure(ListenOptions listen, HttpSecurity? security)
    {
        if (security?.Tls is null)
            return;

        // HTTP/2 would multiply the requests that the connection limit allows.
        listen.Protocols = HttpProtocols.Http1;
        listen.Use(next => connection => ServeAsync(connection, next, security));
    }

    private static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, HttpSecurity security)
    {
        await using SslStream? stream = await HandshakeAsync(connection, security);
        if (stream is null)
            return;

        (IDuplexPipe raw, var secured) = (connection.Transport, new SecuredPipe(stream));
        connection.Features.Set<ITlsConnectionFeature>(secured);
        connection.Transport = secured;
        try
        {
            await next(connection);
        }
        finally
        {
            await secured.Input.CompleteAsync();
            await secured.Output.CompleteAsync();
            connection.Transport = raw;
        }
    }

    /// <summary>Null if it failed.</summary>
    private static async Task<SslStream?> HandshakeAsync(ConnectionContext connection, HttpSecurity security)
    {
        (TlsEndpoint tls, TimeProvider time) = (security.Tls!, security.Time);
        CancellationToken closed = connection.ConnectionClosed;
        var queueing = new HandshakeQueueing(HandshakeTimeout, time, () => closed.IsCancellationRequested)
        {
            Started = () => connection.Features.Get<ConnectionUse>()?.Protect(Grace, time),
        };
        using var timeout = new CancellationTokenSource(HandshakeTimeout, time);
        try
        {
            return (SslStream)await tls.AcceptAsync(new PipeStream(connection.Transport), queueing, timeout.Token);
        }
        catch (AuthenticationException rejected)
        {
            string address = $"{(connection.RemoteEndPoint as IPEndPoint)?.Address}";
            security.Audit.AuthenticationFailed(null, address, tls.Name, "SSL", rejected.Message);
            return null;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private sealed class PipeStream(IDuplexPipe pipe) : DuplexStream
    {
        private readonly Stream _input = pipe.Input.AsStream(leaveOpen: true);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default) =>
            _input.ReadAsync(buffer, token);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default) =>
            await pipe.Output.WriteAsync(buffer, token);
    }

    private sealed class SecuredPipe(SslStream stream) : IDuplexPipe, ITlsConnectionFeature
    {
        public PipeReader Input { get; } = PipeReader.Create(stream, new(leaveOpen: true, useZeroByteReads: true));

        public PipeWriter Output { get; } = PipeWriter.Create(stream, new(leaveOpen: true));

        public X509Certificate2? ClientCertificate { get; set; } = stream.RemoteCertificate as X509Certificate2;

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult(ClientCertificate);
    }
}
