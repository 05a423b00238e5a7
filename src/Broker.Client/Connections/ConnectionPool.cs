using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Connections;

/// <summary>
/// One connection for each address, opened when it is first needed and again after a failure. A connection is handed
/// out only once its identity is checked and, if it was idle, it has responded again. Thread-safe.
/// </summary>
/// <param name="identity">Null accepts any broker. A client uses <c>MetadataCache.CreatePool</c>.</param>
internal sealed class ConnectionPool(ClientOptions options, IdentityCheck? identity = null) : IAsyncDisposable
{
    private readonly Dictionary<(HostAndPort Address, bool IsSpare), Task<BrokerConnection>> _connections = [];
    private readonly NameCache _names = new();
    private readonly CancellationTokenSource _closing = new();
    private bool _disposed;

    /// <summary>The connection to the broker that advertises this address.</summary>
    public Task<BrokerConnection> GetAsync(HostAndPort address, CancellationToken token) =>
        GetAsync(address, anyBroker: false, token);

    /// <summary>Accepts any broker of the cluster at this address, which may be a port forward.</summary>
    public Task<BrokerConnection> GetAnyAsync(HostAndPort address, CancellationToken token) =>
        GetAsync(address, anyBroker: true, token);

    private async Task<BrokerConnection> GetAsync(HostAndPort address, bool anyBroker, CancellationToken token)
    {
        try
        {
            return await GetAsync(address, isSpare: false, anyBroker, token).ConfigureAwait(false);
        }
        catch (RequestException e) when (identity is not null)
        {
            // A failure of TLS or SASL is final only at a broker of this cluster.
            if (await identity.IsVacatedAsync(address, token).ConfigureAwait(false))
                throw new UnreachableException($"no live broker of this cluster is at {address}: {e.Message}", e);
            throw;
        }
    }

    /// <summary>
    /// A connection for a request that any broker of the cluster can serve. Responses arrive in order, and metadata may
    /// wait for an election, so a connection that carries produce requests is spared.
    /// </summary>
    public async Task<BrokerConnection> GetForLookupAsync(HostAndPort address, CancellationToken token)
    {
        if (Find(address) is { HasProduced: true, IsBroken: false } producing)
        {
            try
            {
                return await GetAsync(address, isSpare: true, anyBroker: true, token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is UnreachableException or RequestException && !producing.IsBroken)
            {
                // The broker may be at its connection limit.
            }
        }

        return await GetAsync(address, isSpare: false, anyBroker: true, token).ConfigureAwait(false);
    }

    /// <summary>Whether a broker with a late response still responds on another connection.</summary>
    public async Task<bool> RespondsAsync(HostAndPort address, CancellationToken token)
    {
        // A new one, because an older one may have been dropped too. ApiVersions needs no login.
        ClientOptions probing = options with { Sasl = null, ConnectTimeout = 4 * options.SilenceLimit };
        try
        {
            var probe = await BrokerConnection.OpenAsync(address, probing, _names, token).ConfigureAwait(false);
            await probe.DisposeAsync().ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is UnreachableException or RequestException)
        {
            token.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <summary>Closes the connection to a broker that does not respond. Its requests fail with the cause.</summary>
    /// <remarks>Outside the lock: closing can resume callers, which take the metadata's lock before this one.</remarks>
    public void GiveUp(HostAndPort address, UnreachableException cause) => Find(address)?.Close(cause);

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

    private BrokerConnection? Find(HostAndPort address)
    {
        lock (_connections)
        {
            return _connections.GetValueOrDefault((address, false)) is { IsCompletedSuccessfully: true } open
                ? open.Result
                : null;
        }
    }

    private async ValueTask<BrokerConnection> GetAsync(
        HostAndPort address, bool isSpare, bool anyBroker, CancellationToken token)
    {
        while (true)
        {
            Task<BrokerConnection> opening = Acquire(address, isSpare, anyBroker);
            if (options.OnWait is not null && !opening.IsCompleted)
                _ = options.ReportWhileAsync(opening, $"a connection to {address}", token);

            // A new connection is unchecked, and another caller's check may have covered only the cluster.
            BrokerConnection connection = await opening.WaitAsync(token).ConfigureAwait(false);
            if (identity?.IsNeeded(connection, anyBroker) != true)
                return connection;
            if (connection.IsBroken)
                throw new UnreachableException($"the connection to {address} was lost before its identity check");
        }
    }

    // The task is shared by all callers, so it is not bound to the token of the first.
    private Task<BrokerConnection> Acquire(HostAndPort address, bool isSpare, bool anyBroker)
    {
        lock (_connections)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (!_connections.TryGetValue((address, isSpare), out Task<BrokerConnection>? known) || IsUseless(known))
            {
                return _connections[(address, isSpare)] =
                    BrokerConnection.OpenAsync(address, options, _names, _closing.Token).Observed();
            }

            return known.IsCompletedSuccessfully
                && (known.Result.IsIdle || identity?.IsNeeded(known.Result, anyBroker) == true)
                    ? _connections[(address, isSpare)] = StartCheck(known.Result, anyBroker, _closing.Token)
                    : known;
        }
    }

    // On another thread, because a check may log or close the connection, which must not happen under the lock.
    private Task<BrokerConnection> StartCheck(BrokerConnection connection, bool anyBroker, CancellationToken closing) =>
        Task.Run(() => CheckAsync(connection, anyBroker, closing), CancellationToken.None).Observed();

    private async Task<BrokerConnection> CheckAsync(
        BrokerConnection connection, bool anyBroker, CancellationToken closing)
    {
        try
        {
            // A NAT may have dropped it silently. Finding out first is safe for requests that can't be repeated.
            if (connection.IsIdle && !await connection.ProbeAsync(closing).ConfigureAwait(false))
                connection = await ReplaceAsync(connection, closing).ConfigureAwait(false);
            if (identity?.IsNeeded(connection, anyBroker) == true)
                await identity.RunAsync(connection, anyBroker, closing).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            if (e is OperationCanceledException)
                throw new UnreachableException($"no connection to {connection.Address}: the client was closed", e);
            throw;
        }
    }

    private async Task<BrokerConnection> ReplaceAsync(BrokerConnection silent, CancellationToken closing)
    {
        try
        {
            var next = await BrokerConnection.OpenAsync(silent.Address, options, _names, closing).ConfigureAwait(false);
            await silent.DisposeAsync().ConfigureAwait(false);
            return next;
        }
        catch (Exception e) when (e is UnreachableException or RequestException)
        {
            // A broker that was only slow may refuse a new connection: at its limit, or after a password change.
            if (await silent.ProbeAsync(closing).ConfigureAwait(false))
                return silent;
            throw;
        }
    }

    private static bool IsUseless(Task<BrokerConnection> connection) =>
        connection.IsFaulted || (connection.IsCompletedSuccessfully && connection.Result.IsBroken);
}
