using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Broker.Chaos.Network;

/// <summary>Forwards client connections to the brokers, and can close them instead of delivering a response.</summary>
internal sealed class ClientProxy
{
    /// <summary>A younger connection loses no response, so that clients can connect and make progress.</summary>
    private static readonly TimeSpan LosslessAge = TimeSpan.FromMilliseconds(500);

    private volatile int[] _losingResponses = [];
    private int _lostResponses;

    /// <summary>From now on, connections to these brokers close instead of delivering a response.</summary>
    /// <returns>The number of responses lost since the last call.</returns>
    public int LoseResponses(int[] nodes)
    {
        _losingResponses = nodes;
        return Interlocked.Exchange(ref _lostResponses, 0);
    }

    /// <summary>Serves one connection to the broker <paramref name="node"/>, which listens on the port.</summary>
    public async Task RelayAsync(TcpClient caller, int node, int port, CancellationToken closing)
    {
        using TcpClient called = new() { NoDelay = true };
        await called.ConnectAsync(IPAddress.Loopback, port, closing);
        await Task.WhenAny(
            PumpAsync(caller.GetStream(), called.GetStream(), respondingNode: null, closing),
            PumpAsync(called.GetStream(), caller.GetStream(), node, closing));
    }

    private async Task PumpAsync(NetworkStream from, NetworkStream to, int? respondingNode, CancellationToken closing)
    {
        long opened = Stopwatch.GetTimestamp();
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReadAsync(buffer, closing) is > 0 and int read)
            {
                if (respondingNode is { } node && _losingResponses.Contains(node)
                    && Stopwatch.GetElapsedTime(opened) > LosslessAge)
                {
                    Interlocked.Increment(ref _lostResponses);
                    return;
                }

                await to.WriteAsync(buffer.AsMemory(0, read), closing);
            }
        }
        catch (Exception failure) when (ProxyListeners.IsDisconnect(failure))
        {
            // The caller closes the other direction.
        }
    }
}
