using System.Net.Security;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Broker.Cli.Migration.RabbitMq;

/// <summary>The connection to the RabbitMQ whose messages are moved. Thread-safe.</summary>
internal sealed class RabbitSource : IAsyncDisposable
{
    public const string PasswordVariable = "BROKER_FROM_PASSWORD";

    private const ushort NotFound = 404;

    private readonly ConnectionFactory _factory = new()
    {
        // After a recovery, acknowledgements would name other messages.
        AutomaticRecoveryEnabled = false,
        ClientProvidedName = "broker migrate messages",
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

    public async Task ConnectAsync(CancellationToken token)
    {
        try
        {
            _connection = await _factory.CreateConnectionAsync(token);
        }
        catch (BrokerUnreachableException e)
        {
            throw new IOException(
                $"cannot connect to RabbitMQ at {_factory.Endpoint}: {e.GetBaseException().Message.TrimEnd('.')}. "
                + $"Check that this is its AMQP port {(_factory.Ssl.Enabled ? "with" : "without")} TLS, and check "
                + $"the vhost, the user and {PasswordVariable}.");
        }

        // Moving a queue into itself would never end.
        if (_connection.ServerProperties?.TryGetValue("product", out object? name) == true
            && name is byte[] text && "Broker"u8.SequenceEqual(text))
        {
            throw new UsageException("--from is not RabbitMQ; to move from a cluster, see `broker migrate plan`");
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
}
