using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Broker.Server.Http;

/// <summary>
/// Limits HTTP connections by closing the oldest before the next is accepted. Kestrel's own limit rejects the newest,
/// which would let idle connections fail health probes. Connections with an API request in progress are closed last.
/// </summary>
/// <param name="maxWaiting">Further connections, for callers that have waited for records on them.</param>
internal sealed class BoundedListenerFactory(IConnectionListenerFactory sockets, int maxConnections, int maxWaiting)
    : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken), maxConnections, maxWaiting);

    private sealed class Listener(IConnectionListener inner, int maxConnections, int maxWaiting) : IConnectionListener
    {
        private const int MaxPauses = 50;
        private const int PauseMs = 10;

        // Oldest first. Only Kestrel's accept loop uses it.
        private readonly List<(ConnectionContext Connection, ConnectionUse Use)> _open = [];
        private int _waiting;
        private int _pauses;

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            if (await inner.AcceptAsync(cancellationToken) is not { } connection)
                return null;

            // Workers may connect faster than their first requests are read. Idle connections get only one such pause.
            while (IsCrowded() && maxWaiting > 0 && _pauses < MaxPauses)
            {
                _pauses++;
                await Task.Delay(PauseMs, CancellationToken.None);
            }

            bool isCrowded = IsCrowded();
            if (isCrowded || _open.Count >= maxConnections + maxWaiting)
            {
                // In a flood, the oldest connections are about to finish their handshakes, so they are protected. That
                // ends when over half are protected, so that slow handshakes cannot take every slot.
                bool protects = _open.Count(static open => open.Use.IsProtected) <= maxConnections / 2;
                int oldest = _open.FindIndex(open => !open.Use.IsBusy && !(isCrowded && open.Use.HasWaited)
                    && !(protects && open.Use.IsProtected));
                oldest = oldest >= 0 ? oldest : Math.Max(0, _open.FindIndex(static open => !open.Use.HasWaited));
                _open[oldest].Connection.Abort(new ConnectionAbortedException("Too many HTTP connections are open."));
                _open.RemoveAt(oldest);
            }

            var use = new ConnectionUse(connection);
            connection.Features.Set(use);
            _open.Add((connection, use));
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        private bool IsCrowded()
        {
            _open.RemoveAll(static open => open.Connection.ConnectionClosed.IsCancellationRequested);
            int waiting = _open.Count(static open => open.Use.HasWaited);
            (_pauses, _waiting) = (waiting > _waiting ? 0 : _pauses, waiting);
            return _open.Count - waiting >= maxConnections;
        }
    }
}
