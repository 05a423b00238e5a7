using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Broker.Server.Http;

/// <summary>
/// Limits HTTP connections by closing the oldest before the next is accepted. Kestrel's own limit rejects the newest,
/// which would let idle connections fail health probes.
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
        private readonly List<ConnectionContext> _open = [];

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            if (await inner.AcceptAsync(cancellationToken) is not { } connection)
                return null;

            _open.RemoveAll(static open => open.ConnectionClosed.IsCancellationRequested);
            if (_open.Count >= maxConnections)
            {
                _open[0].Abort(new ConnectionAbortedException("Too many HTTP connections are open."));
                _open.RemoveAt(0);
            }

            _open.Add(connection);
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
