using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Broker.Chaos.Clusters;
using Broker.Model;
using Broker.Testing;

namespace Broker.Chaos.Network;

/// <summary>
/// For machines that allow no namespaces: brokers are on loopback, and reach each other through this program, which
/// holds back what is sent over links that are cut. Connections stay open and silent, as they do when packets are
/// lost.
/// </summary>
internal sealed class ProxyNetwork : INetwork
{
    /// <summary>A younger connection loses no response, so that clients can connect and make progress.</summary>
    private static readonly TimeSpan LosslessAge = TimeSpan.FromMilliseconds(500);

    private readonly PortReservation _ports = new();
    private readonly Callers _callers = new();
    private readonly ImmutableArray<NodeAddresses> _addresses;
    private readonly List<TcpListener> _listeners = [];
    private readonly LinkGate _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly List<Task> _accepting = [];
    private volatile int[] _losingResponses = [];
    private int _lostResponses;

    private ProxyNetwork(int nodes, bool proxiesClients) => _addresses =
    [
        .. from node in Enumerable.Range(1, nodes)
           let client = Local(_ports.Next())
           let peer = Local(_ports.Next())
           select new NodeAddresses(
               client,
               proxiesClients ? Listen(new Route(node, client.Port, IsPeer: false)) : client,
               peer,
               Listen(new Route(node, peer.Port, IsPeer: true)),
               Local(_ports.Next()),
               Local(_ports.Next()),
               Local(_ports.Next())),
    ];

    public static async Task<ProxyNetwork> CreateAsync(int nodes, bool proxiesClients = false)
    {
        // A network namespace begins with a loopback that is down.
        if (Sandbox.IsThere)
        {
            await Tool.RunAsync("ip", ["link", "set", "lo", "up"]);
        }

        return new ProxyNetwork(nodes, proxiesClients);
    }

    public NodeAddresses AddressesOf(int node) => _addresses[node - 1];

    public IReadOnlyList<string> Enter(int node) => [];

    public void OnStarted(int node, int process) => _callers.Track(node, process);

    /// <summary>From now on, client connections to these brokers close instead of delivering a response.</summary>
    /// <returns>The number of responses lost since the last call.</returns>
    public int LoseResponses(int[] nodes)
    {
        _losingResponses = nodes;
        return Interlocked.Exchange(ref _lostResponses, 0);
    }

    public Task CutAsync(IReadOnlyCollection<Link> links)
    {
        _gate.Cut(links);
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await Task.WhenAll(_accepting);
        foreach (TcpListener listener in _listeners)
        {
            listener.Dispose();
        }

        _ports.Dispose();
        _closing.Dispose();
    }

    private HostAndPort Listen(Route route)
    {
        TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        _listeners.Add(listener);
        _accepting.Add(AcceptAsync(listener, route));
        return Local(((IPEndPoint)listener.LocalEndpoint).Port);
    }

    private async Task AcceptAsync(TcpListener listener, Route route)
    {
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                TcpClient caller = await listener.AcceptTcpClientAsync(_closing.Token);
                _ = RelayAsync(caller, route);
            }
            catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException
                                              or SocketException)
            {
                // Closing, or a caller that went away before it was served.
            }
        }
    }

    private async Task RelayAsync(TcpClient caller, Route route)
    {
        using TcpClient from = caller;
        using TcpClient called = new();
        try
        {
            await called.ConnectAsync(IPAddress.Loopback, route.Port, _closing.Token);
            int to = route.Node;
            var remote = (IPEndPoint)from.Client.RemoteEndPoint!;
            var local = (IPEndPoint)from.Client.LocalEndPoint!;
            int who = route.IsPeer ? await _callers.FindAsync(remote.Port, local.Port) : Callers.Unknown;
            if (route.IsPeer && who == Callers.Unknown)
            {
                // It would bypass every partition. The broker connects again.
                return;
            }

            (from.NoDelay, called.NoDelay) = (true, true);

            // When one way ends both do: brokers see a reset, as from a process that is gone.
            await Task.WhenAny(
                PumpAsync(from.GetStream(), called.GetStream(), new Link(who, to)),
                PumpAsync(called.GetStream(), from.GetStream(), new Link(to, who)));
        }
        catch (Exception ended) when (ended is IOException or SocketException or OperationCanceledException)
        {
            // Nobody listens there, or one of the two is gone.
        }
    }

    private async Task PumpAsync(NetworkStream from, NetworkStream to, Link link)
    {
        long opened = Stopwatch.GetTimestamp();
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReadAsync(buffer, _closing.Token) is > 0 and int read)
            {
                if (link.To == Callers.Unknown && _losingResponses.Contains(link.From)
                    && Stopwatch.GetElapsedTime(opened) > LosslessAge)
                {
                    Interlocked.Increment(ref _lostResponses);
                    return;
                }

                await _gate.PassAsync(link, _closing.Token);
                await to.WriteAsync(buffer.AsMemory(0, read), _closing.Token);
            }
        }
        catch (Exception ended) when (ended is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // This way has ended, and the other one with it.
        }
    }

    private static HostAndPort Local(int port) => new("127.0.0.1", port);

    private sealed record Route(int Node, int Port, bool IsPeer);
}
