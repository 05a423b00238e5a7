using System.Net.Security;
using Broker.Client;
using Broker.Client.Access;
using Broker.Protocol.Admin.Connections;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Broker.Cli.Migration.RabbitMq;

/// <summary>The connection to RabbitMQ, or another cluster, whose messages are moved. Thread-safe.</summary>
internal sealed class RabbitSource : IAsyncDisposable
{
    public const string PasswordVariable = "BROKER_FROM_PASSWORD";

    private const ushort NotFound = 404;

    private readonly ConnectionFactory _factory = new()
    {
        // After a recovery, acknowledgements would name other messages.
        AutomaticRecoveryEnabled = false,
        ClientProvidedName = $"broker migrate messages {Guid.NewGuid():N}",
        MaxInboundMessageBodySize = 512 << 20,
    };

    private IConnection? _connection;

    public RabbitSource(string url)
    {
        try
        {
            _factory.Uri = new(url);
        }
        catch (Exception e) when (e is UriFormatException or ArgumentException)
        {
            // The URL may contain the password.
            throw new UsageException("--from must be amqp[s]://user@host:port/vhost, with the vhost / as %2F");
        }

        // The library reads a trailing slash as an empty name, and accepts any host name in a certificate.
        if (_factory.VirtualHost == "")
            _factory.VirtualHost = "/";
        _factory.Ssl.AcceptablePolicyErrors = SslPolicyErrors.None;
        _factory.Password = Environment.GetEnvironmentVariable(PasswordVariable) ?? _factory.Password;
    }

    public string VirtualHost => _factory.VirtualHost;

    public async Task ConnectAsync(IConnectionClient target, CancellationToken token)
    {
        try
        {
            _connection = await _factory.CreateConnectionAsync(token);

            // That does not wait for connection.open-ok, so only a channel shows that the source has accepted it.
            await using IChannel channel = await OpenAsync(token);
        }
        catch (Exception e) when (e is BrokerUnreachableException or OperationInterruptedException)
        {
            throw new IOException(
                $"cannot connect to the source {_factory.Endpoint}: {e.GetBaseException().Message.TrimEnd('.')}. "
                + $"Check that this is its AMQP port {(_factory.Ssl.Enabled ? "with" : "without")} TLS, and check "
                + $"the vhost, the user and {PasswordVariable}.");
        }

        if (_connection.ServerProperties?.TryGetValue("product", out object? name) == true
            && name is byte[] text && "Broker"u8.SequenceEqual(text))
        {
            await RequireOtherClusterAsync(target, token);
        }
    }

    public Task<IChannel> OpenAsync(CancellationToken token) => _connection!.CreateChannelAsync(null, token);

    /// <summary>Null if the queue does not exist.</summary>
    public async Task<QueueDeclareOk?> DescribeAsync(string queue, CancellationToken token)
    {
        await using IChannel channel = await OpenAsync(token);
        try
        {
            return await channel.QueueDeclarePassiveAsync(queue, token);
        }
        catch (OperationInterruptedException e) when (e.ShutdownReason?.ReplyCode == NotFound)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_connection is null)
            return;
        await _connection.AbortAsync();
        await _connection.DisposeAsync();
    }

    /// <summary>
    /// Moving a queue into itself would never end. Addresses and cluster ids prove nothing, so this looks for its own
    /// connection among those of the target.
    /// </summary>
    private async Task RequireOtherClusterAsync(IConnectionClient target, CancellationToken token)
    {
        const string Unknown = "cannot check that --from is another cluster";
        ConnectionPage own;
        try
        {
            own = await target.ListAsync(new(ClientId: _factory.ClientProvidedName), token);
        }
        catch (RequestException e)
        {
            throw new IOException($"{Unknown}; in the target: {e.Message}", e);
        }

        if (own.Total > 0)
        {
            throw new UsageException("the source and the target are the same cluster; "
                + "name the source with --from, and the target with --bootstrap-server");
        }

        if (own.Unavailable is [int broker, ..])
        {
            throw new IOException(
                $"{Unknown}, because broker {broker} of the target did not list its connections; "
                + "try again when the target is healthy, and its upgrade is finalized");
        }
    }
}
