using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace Broker.MetadataQuorum;

/// <summary>Passes connections from the peer channel to DotNext, and refuses them beyond a limit.</summary>
internal sealed class VoterListener : IConnectionListenerFactory, IConnectionListener
{
    private const int Waiting = 64;

    /// <summary>A voter uses three. The others were cut by a broken link, which never reports their end.</summary>
    private const int ConnectionsPerPeer = 8;

    private readonly Channel<VoterConnection> _incoming = Channel.CreateBounded<VoterConnection>(Waiting);
    private readonly Lock _gate = new();
    private readonly Dictionary<VoterConnection, InboundStream> _open = [];
    private bool _closed;

    public EndPoint EndPoint { get; private set; } = new DnsEndPoint("unbound", 0);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        EndPoint = endpoint;
        return new ValueTask<IConnectionListener>(this);
    }

    /// <summary>
    /// Takes ownership of the connection. Closes it if the backlog is full or the listener has stopped.
    /// </summary>
    public void Offer(VoterConnection connection, InboundStream stream)
    {
        VoterConnection? excess = connection;
        lock (_gate)
        {
            if (!_closed && _incoming.Writer.TryWrite(connection))
            {
                _open.Add(connection, stream);
                connection.ConnectionClosed.UnsafeRegister(_ => Forget(connection), null);
                excess = _open.Where(open => open.Value.Peer == stream.Peer)
                    .OrderByDescending(open => open.Value.LastUsed)
                    .ElementAtOrDefault(ConnectionsPerPeer).Key;
            }
        }

        excess?.Abort();
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await _incoming.Reader.ReadAsync(cancellationToken);
        }
        catch (ChannelClosedException)
        {
            return null;
        }
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        VoterConnection[] open;
        lock (_gate)
        {
            _closed = true;
            _incoming.Writer.TryComplete();
            open = [.. _open.Keys];
            _open.Clear();
        }

        foreach (VoterConnection connection in open)
            connection.Abort();
        return ValueTask.CompletedTask;
    }

    private void Forget(VoterConnection connection)
    {
        lock (_gate)
            _open.Remove(connection);
    }
}
