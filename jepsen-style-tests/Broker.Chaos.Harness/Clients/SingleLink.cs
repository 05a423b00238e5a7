using System.Net.Sockets;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Model;
using Microsoft.Azure.Amqp;

namespace Broker.Chaos.Harness.Clients;

/// <summary>An AMQP connection with one link.</summary>
internal sealed class SingleLink(HostAndPort broker)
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
            or OperationCanceledException or InvalidOperationException)
        {
            throw new InDoubtException(e.Message, e);
        }
    }

    public async Task<T> OpenAsync<T>(Func<AmqpSession, AmqpLinkSettings, T> create, AmqpLinkSettings settings)
        where T : AmqpLink
    {
        TimeSpan timeout = Jobs.RequestTimeout;
        _connection = await new AmqpConnectionFactory().OpenConnectionAsync($"amqp://{broker}", timeout);
        AmqpSession session = _connection.CreateSession(new AmqpSessionSettings());
        await session.OpenAsync(timeout);
        (settings.LinkName, settings.InitialDeliveryCount) = ("chaos", settings.Role == true ? null : 0);
        T link = create(session, settings);
        await link.OpenAsync(timeout);
        return link;
    }

    /// <summary>Drops the connection, as a crash does.</summary>
    public void Abort() => _connection?.Abort();
}
