using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Broker.Replication;

/// <summary>
/// A socket's SO_RCVLOWAT: the kernel reports the socket as readable only when that many bytes have arrived, or the
/// connection has ended. A large frame then takes a few wake-ups, instead of one per packet or TLS record. Linux only.
/// </summary>
/// <param name="readable">The signal that the socket's receiver waits on.</param>
internal sealed class ReceiveWatermark(Socket socket, AsyncSignal readable, SlowSenders slowSenders)
{
    /// <summary>For fewer bytes, setting and resetting the option costs more than the wake-ups that it saves.</summary>
    internal const int Min = 32 << 10;

    /// <summary>Leaves space in the receive window for the sender, and still fits in the CPU's cache.</summary>
    internal const int Max = 256 << 10;

    private const int SocketLevel = 1;
    private const int Option = 18;

    private int _set = 1;
    private volatile int _awaited = 1;
    private int _isWatched;

    /// <summary>The bytes that end the current wait; 1 if there is no wait. Any thread.</summary>
    public int Awaited => _awaited;

    /// <param name="expected">The bytes that the sender must still send before it can expect a response.</param>
    public void BeginWait(int expected)
    {
        int wanted = expected < Min ? 1 : Math.Min(expected, Max);
        int previous = _set;
        if (wanted != previous)
        {
            socket.SetRawSocketOption(SocketLevel, Option, MemoryMarshal.AsBytes(new ReadOnlySpan<int>(in wanted)));
            _set = wanted;
        }

        _awaited = wanted;
        if (wanted > 1 && Interlocked.Exchange(ref _isWatched, 1) == 0)
            slowSenders.Add(this);

        // Bytes that arrived under the previous value had no event, and kernels before 4.18 do not make up for it.
        if (wanted < previous && socket.Available >= wanted)
            readable.Set();
    }

    public void EndWait() => _awaited = 1;

    public void Expire()
    {
        Interlocked.Exchange(ref _isWatched, 0);
        if (_awaited > 1)
            readable.Set();
    }
}
