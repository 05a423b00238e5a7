using Broker.Simulation.Time;

namespace Broker.Simulation.Network;

/// <summary>One direction of a host's network interface, with limited bandwidth or packet loss.</summary>
/// <param name="bytesPerSecond">Shared by all connections; zero is unlimited.</param>
/// <param name="loss">The share of packets that are lost, and sent again after TCP's growing timeout.</param>
internal sealed class SlowHost(EventQueue queue, int bytesPerSecond = 0, double loss = 0)
{
    public const int PacketBytes = 1500;
    public static readonly TimeSpan RetransmissionTimeout = TimeSpan.FromMilliseconds(200);

    private const int MaxRetransmissions = 3;

    private long _busyUntil;

    public bool IsLimited => bytesPerSecond > 0;

    /// <summary>Queues a packet, and returns the ticks until it has passed.</summary>
    public long Transmit(int bytes)
    {
        _busyUntil = Math.Max(_busyUntil, queue.Now) + (bytes * TimeSpan.TicksPerSecond / bytesPerSecond);
        return _busyUntil - queue.Now;
    }

    public long DrawRetransmissionDelay()
    {
        long delay = 0;
        for (int lost = 0; lost < MaxRetransmissions && queue.Chance(loss); lost++)
            delay += RetransmissionTimeout.Ticks << lost;
        return delay;
    }
}
