using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Broker.Replication;
using Broker.Server.Security;
using Broker.Server.Security.Tls;

namespace Broker.Server.Network.Secure;

/// <summary>TLS over another transport. <see cref="HandshakeAsync"/> precedes every send and receive.</summary>
internal sealed class TlsTransport(IClientTransport inner, ListenerSecurity listener) : IClientTransport
{
    private BatchedTlsStream? _stream;
    private bool _hasReceived;

    public string RemoteAddress => inner.RemoteAddress;

    /// <summary>The client's certificate, if it presented one in the handshake.</summary>
    public X509Certificate? Certificate { get; private set; }

    /// <summary>Returns the user of the client's certificate, or the anonymous user.</summary>
    /// <exception cref="ClientLostException">The handshake failed.</exception>
    public async Task<Principal> HandshakeAsync()
    {
        TlsEndpoint endpoint = listener.Tls!;
        var queueing = new HandshakeQueueing(listener.Protocol.HandshakeTimeout, listener.Time, () => inner.IsClosed);
        try
        {
            _stream = await BatchedTlsStream.OpenAsync(
                new TransportStream(inner),
                () => inner.HasUnreadData,
                raw => endpoint.AcceptAsync(raw, queueing, CancellationToken.None));
        }
        catch (Exception e) when (e is AuthenticationException or IOException or ObjectDisposedException)
        {
            // A TCP health check closes without sending anything.
            if (e is not EndOfStreamException)
                Audit(e.Message);
            throw new ClientLostException("the TLS handshake failed", e);
        }

        Certificate = ((SslStream)_stream.Tls).RemoteCertificate;
        Principal principal = endpoint.PrincipalOf(Certificate);
        if (Certificate is not null)
            listener.Audit.Authenticated(principal, RemoteAddress, listener.Name, "SSL");
        return principal;
    }

    public void Expect(int bytes) => _stream!.Expect(bytes);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> into)
    {
        try
        {
            int count = await _stream!.ReadAsync(into);
            _hasReceived |= count > 0;
            return count;
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or AuthenticationException)
        {
            throw new ClientLostException("The connection was reset.", e);
        }
        finally
        {
            // Many clients check the certificate after the handshake, and then close without an alert.
            if (!_hasReceived)
                Audit("closed before the first request; the client may reject the certificate's CA, dates or host");
        }
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder))]
    public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
    {
        foreach (ArraySegment<byte> segment in segments)
            _stream!.Add(segment);

        try
        {
            await _stream!.SendAsync(CancellationToken.None);
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or AuthenticationException)
        {
            throw new ClientLostException("The connection was reset.", e);
        }
    }

    public void AcknowledgeNow() => inner.AcknowledgeNow();

    public void BeginLast() => inner.BeginLast();

    public void Abort() => inner.Abort();

    public void Dispose()
    {
        inner.Dispose();
        _stream?.Dispose();
    }

    private void Audit(string reason) =>
        listener.Audit.AuthenticationFailed(null, RemoteAddress, listener.Name, "SSL", reason);
}
