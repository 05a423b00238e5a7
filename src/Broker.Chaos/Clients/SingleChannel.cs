using System.Net.Sockets;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Broker.Chaos.Clients;

/// <summary>An AMQP 0-9-1 connection with one channel.</summary>
/// <param name="client">With credentials, the connection uses them over TLS.</param>
internal sealed class SingleChannel(HostAndPort broker, ClientOptions client, string virtualHost = "/")
    : IAsyncDisposable
{
    private IConnection? _connection;

    /// <exception cref="InDoubtException">The connection or the channel failed, or the time ran out.</exception>
    public static async Task<T> CallAsync<T>(TimeSpan timeout, Func<CancellationToken, Task<T>> call)
    {
        using CancellationTokenSource limit = new(timeout);
        try
        {
            return await call(limit.Token).WaitAsync(limit.Token);
        }
        catch (Exception e) when (IsFailure(e))
        {
            throw new InDoubtException(e.Message, e);
        }
    }

    /// <summary>Whether the library throws it when a connection or a channel fails, or the time runs out.</summary>
    public static bool IsFailure(Exception error) => error is RabbitMQClientException or SocketException or IOException
        or TimeoutException or OperationCanceledException or InvalidOperationException;

    public async Task<IChannel> OpenAsync(bool confirms, CancellationToken token)
    {
        ConnectionFactory factory = new()
        {
            HostName = broker.Host,
            Port = broker.Port,
            VirtualHost = virtualHost,
            AutomaticRecoveryEnabled = false,
            RequestedHeartbeat = 2 * Jobs.RequestTimeout,
        };
        if (client is { Tls.CaFile: { } authority, Sasl: { Username: { } user, Password: { } password } })
        {
            (factory.UserName, factory.Password) = (user, password);
            factory.Ssl = new(broker.Host, enabled: true)
            {
                CertificateValidationCallback =
                    (_, presented, _, errors) => ClusterAccess.IsIssuedBy(authority, presented, errors),
            };
        }

        IConnection connection = _connection = await factory.CreateConnectionAsync(token);
        return await connection.CreateChannelAsync(
            new(publisherConfirmationsEnabled: confirms, publisherConfirmationTrackingEnabled: confirms), token);
    }

    /// <summary>Does not wait, because the library takes seconds to give up on a paused broker.</summary>
    public ValueTask DisposeAsync()
    {
        _ = Interlocked.Exchange(ref _connection, null)?.DisposeAsync().AsTask();
        return default;
    }
}
