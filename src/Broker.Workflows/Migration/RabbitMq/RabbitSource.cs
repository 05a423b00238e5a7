using System.Collections.Concurrent;
using Broker.Client;
using Broker.Client.Access;
using Broker.Protocol.Admin.Connections;

namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>The connections to RabbitMQ, or another cluster, whose messages are moved. Thread-safe.</summary>
internal sealed class RabbitSource(string url, TimeProvider clock) : IAsyncDisposable
{
    private readonly string _name = $"broker migrate messages {Guid.NewGuid():N}";
    private readonly ConcurrentStack<SourceConnection> _idle = [];

    public SourceAddress Address { get; } = new(url);

    public TimeProvider Clock => clock;

    public async Task ConnectAsync(ConnectionClient target, CancellationToken token)
    {
        SourceConnection first;
        try
        {
            _idle.Push(first = await OpenAsync(token));
        }
        catch (SourceException e)
        {
            throw new IOException(
                $"cannot connect to the source {Address}: {e.Message.TrimEnd('.')}. "
                + $"Check that this is its AMQP port {(Address.UsesTls ? "with" : "without")} TLS, and check "
                + $"the vhost, the user and {SourceAddress.PasswordVariable}.");
        }

        if (first.Product == "Broker")
            await RequireOtherClusterAsync(target, token);
    }

    /// <summary>The step must acknowledge what it takes. If it fails, the rest returns to the queue.</summary>
    public async Task UseAsync(string queue, Func<SourceQueue, Task> step)
    {
        SourceConnection connection = _idle.TryPop(out SourceConnection? idle) ? idle : await OpenAsync(default);
        try
        {
            await step(new(connection, queue));
            _idle.Push(connection);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>On a connection of its own, because a blocked publisher could not acknowledge any more.</summary>
    public async Task AppendCopyAsync(string queue, SourceMessage message)
    {
        await using SourceConnection connection = await OpenAsync(default);
        await new SourceQueue(connection, queue).AppendCopyAsync(message);
    }

    public async ValueTask DisposeAsync()
    {
        while (_idle.TryPop(out SourceConnection? connection))
            await connection.DisposeAsync();
    }

    private async Task<SourceConnection> OpenAsync(CancellationToken token)
    {
        SourceConnection connection = new();
        try
        {
            await connection.OpenAsync(Address, _name, token);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Moving a queue into itself would never end. Addresses and cluster ids prove nothing, so this looks for its own
    /// connection among those of the target.
    /// </summary>
    private async Task RequireOtherClusterAsync(ConnectionClient target, CancellationToken token)
    {
        const string Unknown = "cannot check that --from is another cluster";
        ConnectionPage own;
        try
        {
            own = await target.ListAsync(new(ClientId: _name), token);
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
                + "try again when the target is healthy");
        }
    }
}
