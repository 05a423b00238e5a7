using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Opens TCP connections by host name. The name is resolved for every connection, because a peer may have moved.
/// Neither a slow name server nor a dead address among several can use up every connect timeout. Thread-safe.
/// </summary>
internal sealed class TcpConnector(Func<string, Task<IPAddress[]>> resolve)
{
    /// <summary>How long a lookup or an address is tried alone (RFC 8305's connection attempt delay).</summary>
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, Lookup> _lookups = new(StringComparer.Ordinal);

    /// <exception cref="SocketException">The name does not resolve, or no address accepts the connection.</exception>
    public async Task<Socket> ConnectAsync(HostAndPort address, CancellationToken token)
    {
        IPAddress[] hosts = IPAddress.TryParse(address.Host, out IPAddress? literal)
            ? [literal]
            : await ResolveAsync(address.Host, token);
        return hosts.Length > 0
            ? await ConnectAnyAsync(hosts, address.Port, token)
            : throw new SocketException((int)SocketError.HostNotFound);
    }

    // A lookup outlives the connection attempt that started it; the next attempt uses its result.
    private async Task<IPAddress[]> ResolveAsync(string host, CancellationToken token)
    {
        Lookup? lookup;
        lock (_lookups)
        {
            if (!_lookups.TryGetValue(host, out lookup) || lookup.Current.IsCompleted)
            {
                IPAddress[] previous = lookup is { Current.IsCompletedSuccessfully: true } ? lookup.Current.Result : [];
                _lookups[host] = lookup = new Lookup(LookUpAsync(host, previous), previous);
            }
        }

        try
        {
            return await lookup.Current.WaitAsync(
                lookup.Previous.Length > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan, token);
        }
        catch (TimeoutException)
        {
            return lookup.Previous;
        }
    }

    private async Task<IPAddress[]> LookUpAsync(string host, IPAddress[] previous)
    {
        try
        {
            return await resolve(host);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            // While the name server is down the last result is the best guess; the handshake checks the peer.
            return failure is SocketException { SocketErrorCode: SocketError.TryAgain } ? previous : [];
        }
    }

    // Races the first address against all later ones, which start after a delay or as soon as the first fails.
    private static async Task<Socket> ConnectAnyAsync(IPAddress[] hosts, int port, CancellationToken token)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task<Socket> first = ConnectOneAsync(new IPEndPoint(hosts[0], port), race.Token);
        if (hosts.Length == 1)
            return await first;

        await Task.WhenAny(first, Task.Delay(AttemptDelay, race.Token));
        if (first.IsCompletedSuccessfully)
            return await first;

        Task<Socket> rest = ConnectAnyAsync(hosts[1..], port, race.Token);
        if ((await Task.WhenAny(first, rest)).IsCompletedSuccessfully)
            await race.CancelAsync();
        await Task.WhenAll((Task)first, rest).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (first.IsCompletedSuccessfully && rest.IsCompletedSuccessfully)
            (await rest).Dispose();

        // A refusal shows that the peer's process is gone, so it takes precedence over other socket errors.
        bool isRefused = rest.IsFaulted
            && first.Exception?.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        bool isUndecided = first.IsCanceled && !rest.IsCompletedSuccessfully;
        return await (first.IsCompletedSuccessfully || isRefused || isUndecided ? first : rest);
    }

    private static async Task<Socket> ConnectOneAsync(IPEndPoint endPoint, CancellationToken token)
    {
        if (endPoint.Address.IsIPv4MappedToIPv6)
            endPoint.Address = endPoint.Address.MapToIPv4();
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            PeerSockets.Configure(socket);
            if (HostPlatform.UsesPortableIo)
                await socket.ConnectAsync(endPoint, token);
            else
                await PolledConnect.ConnectAsync(socket, endPoint, token);

            // Dialling an unused port in the ephemeral range can connect a socket to itself.
            return Equals(socket.LocalEndPoint, socket.RemoteEndPoint)
                ? throw new SocketException((int)SocketError.ConnectionRefused)
                : socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private sealed record Lookup(Task<IPAddress[]> Current, IPAddress[] Previous);
}
