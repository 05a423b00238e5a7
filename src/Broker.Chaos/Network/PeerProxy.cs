using System.Net;
using System.Net.Sockets;

namespace Broker.Chaos.Network;

/// <summary>
/// Forwards connections between brokers, and holds back what is sent over links that are cut. Connections stay open
/// and silent, as they do when packets are lost.
/// </summary>
internal sealed class PeerProxy
{
    private readonly Callers _callers = new();
    private readonly LinkGate _gate = new();

    public void Track(int node, int process) => _callers.Track(node, process);

    public void Cut(IEnumerable<Link> links) => _gate.Cut(links);

    /// <summary>Serves one connection to the broker <paramref name="node"/>, which listens on the port.</summary>
    public async Task RelayAsync(TcpClient caller, int node, int port, CancellationToken closing)
    {
        using TcpClient called = new() { NoDelay = true };
        await called.ConnectAsync(IPAddress.Loopback, port, closing);
        var remote = (IPEndPoint)caller.Client.RemoteEndPoint!;
        var local = (IPEndPoint)caller.Client.LocalEndPoint!;
        int source = await _callers.FindAsync(remote.Port, local.Port);
        // An unknown caller would bypass every partition. The broker connects again.
        if (source == Callers.Unknown)
            return;
        // When one direction ends, both do: brokers see a reset, as from a process that has exited.
        await Task.WhenAny(
            PumpAsync(caller.GetStream(), called.GetStream(), new Link(source, node), closing),
            PumpAsync(called.GetStream(), caller.GetStream(), new Link(node, source), closing));
    }

    private async Task PumpAsync(NetworkStream from, NetworkStream to, Link link, CancellationToken closing)
    {
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReadAsync(buffer, closing) is > 0 and int read)
            {
                await _gate.PassAsync(link, closing);
                await to.WriteAsync(buffer.AsMemory(0, read), closing);
            }
        }
        catch (Exception failure) when (ProxyListeners.IsDisconnect(failure))
        {
            // The caller closes the other direction.
        }
    }
}
