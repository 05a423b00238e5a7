using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Connections;

/// <summary>
/// One connection for each address, made when it is first needed and again when it broke. Any thread.
/// </summary>
internal sealed class ConnectionPool(ClientOptions options) : IAsyncDisposable
{
    private readonly Dictionary<HostAndPort, Task<BrokerConnection>> _connections = [];
    private readonly NameCache _names = new();
    private readonly CancellationTokenSource _closing = new();
    private bool _disposed;

    public async Task<BrokerConnection> GetAsync(HostAndPort address, CancellationToken token)
    {
        Task<BrokerConnection> connection;
        lock (_connections)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (!_connections.TryGetValue(address, out connection!) || IsUseless(connection))
            {
                // Shared by all that ask, so it is not bound to the token of the one that came first.
                connection = BrokerConnection.OpenAsync(address, options, _names, _closing.Token).Observed();
                _connections[address] = connection;
            }
        }

        return await connection.WaitAsync(token).ConfigureAwait(false);
    }

    /// <summary>Ends the connection to a broker that does not answer. Who waits for it gets the cause.</summary>
    public void GiveUp(HostAndPort address, UnreachableException cause)
    {
        Task<BrokerConnection>? connection;
        lock (_connections)
            connection = _connections.GetValueOrDefault(address);

        // Outside the lock, because closing can resume callers, which take the metadata's lock before this one.
        if (connection is { IsCompletedSuccessfully: true })
            connection.Result.Close(cause);
    }

    public async ValueTask DisposeAsync()
    {
        Task<BrokerConnection>[] connections;
        lock (_connections)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
            connections = [.. _connections.Values];
            _connections.Clear();
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        foreach (Task<BrokerConnection> connection in connections)
        {
            try
            {
                await (await connection.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
            }
            catch (Exception) when (connection.IsFaulted)
            {
                // It never came about: nothing to close.
            }
        }

        _closing.Dispose();
    }

    private static bool IsUseless(Task<BrokerConnection> connection) =>
        connection.IsFaulted || (connection.IsCompletedSuccessfully && connection.Result.IsBroken);
}
