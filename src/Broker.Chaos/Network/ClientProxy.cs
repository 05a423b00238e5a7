using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Broker.Model;

namespace Broker.Chaos.Network;

/// <summary>
/// Puts a proxy in front of each broker's client listeners in another network, which it does not own. It can close
/// connections instead of delivering a response.
/// </summary>
internal sealed class ClientProxy : INetwork
{
    /// <summary>The first byte of a TLS connection.</summary>
    private const byte TlsHandshake = 0x16;

    /// <summary>A younger connection loses no response, so that clients can connect and make progress.</summary>
    private static readonly TimeSpan LosslessAge = TimeSpan.FromMilliseconds(500);

    private readonly ProxyListeners _listeners = new();
    private readonly INetwork _network;
    private readonly Dictionary<ClientProtocol, HostAndPort[]> _addresses = [];
    private volatile int[] _losingResponses = [];
    private int _lostResponses;

    public ClientProxy(INetwork network, int nodes)
    {
        _network = network;
        foreach (ClientProtocol protocol in Enum.GetValues<ClientProtocol>())
        {
            _addresses[protocol] =
            [
                .. from node in Enumerable.Range(1, nodes)
                   select _listeners.Listen((caller, closing) => RelayAsync(caller, node, protocol, closing)),
            ];
        }
    }

    /// <summary>Forwards the traffic of each new connection, until either side closes it.</summary>
    public Func<ProxiedConnection, CancellationToken, Task> Forward { get; set; } =
        (connection, closing) => connection.CopyAsync(closing);

    /// <summary>If set, the proxy terminates TLS, so that <see cref="Forward"/> gets plaintext.</summary>
    public ProxyTls? Tls { get; set; }

    /// <summary>From now on, connections to these brokers close instead of delivering a response.</summary>
    /// <returns>The number of responses lost since the last call.</returns>
    public int LoseResponses(int[] nodes)
    {
        _losingResponses = nodes;
        return Interlocked.Exchange(ref _lostResponses, 0);
    }

    public NodeAddresses AddressesOf(int node) =>
        _network.AddressesOf(node) with { ClientAdvertised = _addresses[ClientProtocol.Kafka][node - 1] };

    /// <summary>The proxy's address for each broker. Brokers advertise only those for Kafka.</summary>
    public IReadOnlyList<HostAndPort> AddressesOf(ClientProtocol protocol) => _addresses[protocol];

    public IReadOnlyList<string> Enter(int node) => _network.Enter(node);

    public void OnStarted(int node, int process) => _network.OnStarted(node, process);

    public Task CutAsync(IReadOnlyCollection<Link> links, LinkFault fault) => _network.CutAsync(links, fault);

    public Task<LinkCounts> CountAsync(IReadOnlyCollection<Link> links, LinkFault fault) =>
        _network.CountAsync(links, fault);

    public ValueTask DisposeAsync() => _listeners.DisposeAsync();

    private async Task RelayAsync(TcpClient caller, int node, ClientProtocol protocol, CancellationToken closing)
    {
        NodeAddresses direct = _network.AddressesOf(node);
        HostAndPort broker = protocol switch
        {
            ClientProtocol.Amqp => direct.Amqp,
            ClientProtocol.Http => direct.Http,
            ClientProtocol.Registry => direct.SchemaRegistry,
            _ => direct.ClientBind,
        };
        using TcpClient called = new() { NoDelay = true };
        await called.ConnectAsync(IPAddress.Parse(broker.Host), broker.Port, closing);
        long opened = Stopwatch.GetTimestamp();
        ProxiedConnection connection = new(
            caller.GetStream(),
            called.GetStream(),
            new(((IPEndPoint)caller.Client.RemoteEndPoint!).Port, _addresses[protocol][node - 1].Port),
            () => LosesResponse(node, opened))
        {
            Protocol = protocol,
        };

        // The HTTP listeners of a secure cluster may use plaintext.
        byte[] first = [0];
        if (Tls is not { } tls || await caller.Client.ReceiveAsync(first, SocketFlags.Peek, closing) == 0
            || first[0] != TlsHandshake)
        {
            await Forward(connection, closing);
            return;
        }

        await using SslStream client = new(connection.Client);
        await using SslStream server = new(connection.Server);
        if (await tls.AuthenticateAsync(client, server, node, closing))
            await Forward(connection with { Client = client, Server = server }, closing);
    }

    private bool LosesResponse(int node, long opened)
    {
        if (!_losingResponses.Contains(node) || Stopwatch.GetElapsedTime(opened) <= LosslessAge)
            return false;
        Interlocked.Increment(ref _lostResponses);
        return true;
    }
}
