using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Broker.Server.Http;

/// <summary>
/// Limits HTTP connections by closing the oldest before the next is accepted. Kestrel's own limit rejects the newest,
/// which would let idle connections fail health probes. Connections with an API request in progress are closed last.
/// </summary>
internal sealed class BoundedListenerFactory(IConnectionListenerFactory sockets, int maxConnections)
    : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken), maxConnections);

    private sealed class Listener(IConnectionListener inner, int maxConnections) : IConnectionListener
    {
        // Oldest first. Only Kestrel's accept loop uses it.
        private readonly List<(ConnectionContext Connection, ConnectionUse Use)> _open = [];

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            if (await inner.AcceptAsync(cancellationToken) is not { } connection)
                return null;

            _open.RemoveAll(static open => open.Connection.ConnectionClosed.IsCancellationRequested);
            if (_open.Count >= maxConnections)
            {
                int oldest = Math.Max(0, _open.FindIndex(static open => !open.Use.IsBusy));
                _open[oldest].Connection.Abort(new ConnectionAbortedException("Too many HTTP connections are open."));
                _open.RemoveAt(oldest);
            }

            var use = new ConnectionUse();
            connection.Features.Set(use);
            _open.Add((connection, use));
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
