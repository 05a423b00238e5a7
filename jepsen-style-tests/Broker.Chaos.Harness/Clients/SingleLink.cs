using System.Net.Sockets;
using System.Security.Authentication;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Sasl;
using Microsoft.Azure.Amqp.Transport;

namespace Broker.Chaos.Harness.Clients;

/// <summary>An AMQP connection with one link.</summary>
/// <param name="client">With credentials, the connection uses them over TLS.</param>
internal sealed class SingleLink(HostAndPort broker, ClientOptions client)
{
    private volatile AmqpConnection? _connection;

    /// <exception cref="InDoubtException">The connection or the link failed.</exception>
    public static async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (e is AmqpException or SocketException or IOException or TimeoutException
            or OperationCanceledException or InvalidOperationException or AuthenticationException
            or UnauthorizedAccessException)
        {
            throw new InDoubtException(e.Message, e);
        }
    }

    public async Task<T> OpenAsync<T>(Func<AmqpSession, AmqpLinkSettings, T> create, AmqpLinkSettings settings)
        where T : AmqpLink
    {
        TimeSpan timeout = Jobs.RequestTimeout;
        AmqpSession session = (await ConnectAsync(timeout)).CreateSession(new AmqpSessionSettings());
        await session.OpenAsync(timeout);
        (settings.LinkName, settings.InitialDeliveryCount) = ("chaos", settings.Role == true ? null : 0);
        T link = create(session, settings);
        await link.OpenAsync(timeout);
        return link;
    }

    /// <summary>Drops the connection, as a crash does.</summary>
    public void Abort() => _connection?.Abort();

    // The library's connection factory trusts only the system's CAs.
    private async Task<AmqpConnection> ConnectAsync(TimeSpan timeout)
    {
        AmqpSettings settings = new();
        TransportSettings socket = new TcpTransportSettings { Host = broker.Host, Port = broker.Port };
        if (client is { Tls.CaFile: { } authority, Sasl: { Username: { } user, Password: { } password } })
        {
            socket = new TlsTransportSettings(socket)
            {
                TargetHost = broker.Host,
                CertificateValidationCallback =
                    (_, presented, _, errors) => ClusterAccess.IsIssuedBy(authority, presented, errors),
            };
            SaslTransportProvider sasl = new() { Versions = { new AmqpVersion(1, 0, 0) } };
            sasl.AddHandler(new SaslPlainHandler { AuthenticationIdentity = user, Password = password });
            settings.TransportProviders.Add(sasl);
        }

        settings.TransportProviders.Add(new AmqpTransportProvider { Versions = { new AmqpVersion(1, 0, 0) } });
        TransportBase transport = await new AmqpTransportInitiator(settings, socket).ConnectTaskAsync(timeout);
        AmqpConnection connection =
            new(transport, settings, new() { ContainerId = $"{Guid.NewGuid()}", HostName = broker.Host });

        // From here on, Abort closes the socket.
        _connection = connection;
        await connection.OpenAsync(timeout);
        return connection;
    }
}
