using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Broker.Chaos.Network;

/// <summary>
/// Forwards connections between brokers, and holds back or delays what is sent over faulty links. The connections of a
/// broken link stay open and silent, as they do when packets are lost.
/// </summary>
internal sealed class PeerProxy
{
    private const int MaxDelayedBytes = 4 << 20;
    private const int TcpInfo = 11;
    private const byte Established = 1;

    /// <summary>The longest time to open a connection for which availability is promised.</summary>
    private static readonly TimeSpan ConnectDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly Callers _callers = new();
    private readonly LinkGate _gate = new();

    /// <summary>The open connections, each with the task that resets it.</summary>
    private readonly ConcurrentDictionary<TaskCompletionSource, Link> _open = new();

    public void Track(int node, int process) => _callers.Track(node, process);

    public void Cut(IReadOnlyCollection<Link> links, LinkFault fault)
    {
        Link[] added = _gate.Cut(links, fault);
        foreach ((TaskCompletionSource reset, Link dial) in _open)
        {
            if (fault == LinkFault.SlowDial && added.Contains(dial))
                reset.TrySetResult();
        }
    }

    public LinkCounts Count(IEnumerable<Link> links, LinkFault fault) => _gate.Count(links, fault);

    /// <summary>Serves one connection to the broker <paramref name="node"/>, which listens on the port.</summary>
    public async Task RelayAsync(TcpClient caller, int node, int port, CancellationToken closing)
    {
        var remote = (IPEndPoint)caller.Client.RemoteEndPoint!;
        var local = (IPEndPoint)caller.Client.LocalEndPoint!;
        int source = await _callers.FindAsync(remote.Port, local.Port);

        // An unknown caller would bypass every partition. The broker connects again.
        (Link dial, Link back) = (new Link(source, node), new Link(node, source));
        if (source == Callers.Unknown || !await AdmitAsync(caller, dial, closing))
            return;
        using TcpClient called = new() { NoDelay = true };
        await called.ConnectAsync(IPAddress.Loopback, port, closing);

        // When one direction ends, both do: brokers see a reset, as from a process that has exited.
        TaskCompletionSource reset = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _open[reset] = dial;
        await Task.WhenAny(
            PumpAsync(caller.GetStream(), called.GetStream(), dial, dial, closing),
            PumpAsync(called.GetStream(), caller.GetStream(), back, dial, closing),
            reset.Task);
        _open.TryRemove(reset, out _);

        // A broken link does not carry the reset either.
        await _gate.PassAsync(dial, dial, default, closing);
        await _gate.PassAsync(back, dial, default, closing);
    }

    private static bool IsConnected(TcpClient caller)
    {
        Span<byte> state = stackalloc byte[1];
        caller.Client.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, state);
        return state[0] == Established;
    }

    private static async Task WriteLaterAsync(Task before, NetworkStream to, byte[] data, CancellationToken closing)
    {
        await Task.WhenAll(before, Task.Delay(INetwork.LinkDelay, closing));
        await to.WriteAsync(data, closing);
    }

    /// <returns>False if the caller gave up while its connection was held back.</returns>
    private async Task<bool> AdmitAsync(TcpClient caller, Link dial, CancellationToken closing)
    {
        if (_gate.Affects(LinkFault.SlowDial, dial, new(Connections: 1)))
            await Task.Delay(ConnectDelay, closing);
        Task passing = _gate.PassAsync(dial, dial, new(Connections: 1), closing);
        while (!passing.IsCompleted)
        {
            await Task.WhenAny(passing, Task.Delay(PollInterval, closing));
            if (!IsConnected(caller))
                return false;
        }

        await passing;
        return true;
    }

    private async Task PumpAsync(NetworkStream from, NetworkStream to, Link flow, Link dial, CancellationToken closing)
    {
        byte[] buffer = new byte[64 * 1024];
        Task delayed = Task.CompletedTask;
        int delayedBytes = 0;
        try
        {
            while (await from.ReadAsync(buffer, closing) is > 0 and int read)
            {
                await _gate.PassAsync(flow, dial, new(Bytes: read), closing);
                bool isDelayed = _gate.Affects(LinkFault.Delay, flow, new(Bytes: read));
                if (!isDelayed || delayed.IsCompleted || delayedBytes > MaxDelayedBytes)
                {
                    await delayed;
                    delayedBytes = 0;
                }

                delayedBytes += read;
                if (isDelayed)
                    delayed = WriteLaterAsync(delayed, to, buffer[..read], closing);
                else
                    await to.WriteAsync(buffer.AsMemory(0, read), closing);
            }

            await delayed;
        }
        catch (Exception failure) when (ProxyListeners.IsDisconnect(failure))
        {
            // The caller closes the other direction.
        }
    }
}
