using System.Security.Authentication;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Security.Tls;

/// <summary>Mutual TLS on every connection between brokers, including those of the metadata quorum.</summary>
internal sealed class TlsPeerNetwork(IPeerNetwork inner, TlsEndpoint endpoint, AuditLog audit, TimeProvider time)
    : IPeerNetwork
{
    private const int MaxReports = 100;

    /// <summary>Brokers reconnect many times a second, so each failure is logged once in this interval.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(30);

    private readonly HashSet<(string Host, string Reason)> _reported = [];
    private long _intervalStart = time.GetTimestamp();

    public TlsEndpoint Endpoint => endpoint;

    /// <summary>Returns <paramref name="network"/> itself if brokers do not use TLS.</summary>
    public static IPeerNetwork Over(
        IPeerNetwork network, BrokerOptions broker, TimeProvider time, ILoggerFactory loggers, AuditLog? audit = null)
    {
        if (broker.Security.Peers is not { } options)
            return network;

        var use = new CertificateUse("peer", options.VerifiesHostName ? broker.PeerAdvertised.Host : null, options);
        var store = new CertificateStore(use, options.Tls, time, loggers.CreateLogger("Broker.Security"));
        audit ??= new AuditLog(loggers.CreateLogger(AuditLog.Category));
        return new TlsPeerNetwork(network, new("peer", options.Tls, store) { Peers = options }, audit, time);
    }

    public async ValueTask<IPeerConnection> ConnectAsync(HostAndPort address, CancellationToken token)
    {
        IPeerConnection connection = await inner.ConnectAsync(address, token);
        if (endpoint.Peers is { ConnectsWithTls: false })
            return connection;

        return new StreamPeerConnection(
            connection, (raw, limit) => AuditAsync($"{address}", endpoint.ConnectAsync(raw, address.Host, limit)))
        {
            Rejected = () => Report($"{address}", "the broker closed the connection during the handshake: it is "
                + "stopping, does not accept TLS, or rejects this broker's certificate; see its log"),
        };
    }

    public IPeerListener Listen(HostAndPort bind) => new Listener(this, inner.Listen(bind));

    private async Task<Stream> AuditAsync(string remote, Task<Stream> handshake)
    {
        try
        {
            return await handshake;
        }
        catch (AuthenticationException e)
        {
            Report(remote, e.Message);
            throw new PeerConnectionException(PeerConnectionError.Unreachable, $"{remote}: TLS handshake failed");
        }
    }

    private void Report(string remote, string reason)
    {
        lock (_reported)
        {
            if (time.GetElapsedTime(_intervalStart) > ReportInterval)
            {
                _reported.Clear();
                _intervalStart = time.GetTimestamp();
            }

            if (_reported.Count >= MaxReports || !_reported.Add((remote, reason)))
                return;
        }

        audit.AuthenticationFailed(null, remote, endpoint.Name, "SSL", reason);
    }

    private sealed class Listener(TlsPeerNetwork network, IPeerListener inner) : IPeerListener
    {
        public HostAndPort Address => inner.Address;

        public async ValueTask<IPeerConnection?> AcceptAsync(CancellationToken token)
        {
            if (await inner.AcceptAsync(token) is not { } connection)
                return null;

            string host = HostAndPort.TryParse(connection.Remote, out HostAndPort from) ? from.Host : connection.Remote;
            return new StreamPeerConnection(
                connection, (raw, limit) => network.AuditAsync(host, network.Endpoint.AcceptAsync(raw, limit)));
        }

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
