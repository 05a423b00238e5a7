using System.Collections.Immutable;

namespace Broker.Chaos.Network;

/// <summary>Frames on their way between brokers, by the time at which each is to arrive. No thread, no clock.</summary>
internal sealed class PacketQueue
{
    // The last bytes of both addresses, in an Ethernet frame with an IPv4 packet.
    private const int SenderAt = 29;
    private const int ReceiverAt = 33;

    private readonly PriorityQueue<Packet, (TimeSpan Due, long Number)> _held = new();
    private readonly Dictionary<(int From, int To), long> _lastArrived = [];
    private long _number;

    /// <summary>So far.</summary>
    public PacketCounts Counts { get; private set; }

    /// <summary>When the next one is to arrive; null where none is on its way.</summary>
    public TimeSpan? NextDue => _held.TryPeek(out _, out (TimeSpan Due, long Number) first) ? first.Due : null;

    /// <param name="frame">What was sent.</param>
    /// <param name="sent">When: never before the last one.</param>
    /// <param name="disturbances">What is done to it, one after the other.</param>
    public void Send(byte[] frame, TimeSpan sent, ImmutableArray<Disturbance> disturbances)
    {
        Packet packet = new(frame, _number++, sent);
        IEnumerable<TimeSpan> copies = [sent];
        foreach (Disturbance disturbance in disturbances)
        {
            if (disturbance.Concerns(packet.Link.From, packet.Link.To))
            {
                copies = copies.SelectMany(disturbance.Pass);
            }
        }

        int before = _held.Count;
        _held.EnqueueRange(copies.Select(due => (packet, (due, packet.Number))));
        Counts = Counts with { Sent = Counts.Sent + 1, Copies = Counts.Copies + _held.Count - before - 1 };
    }

    /// <summary>Takes out the one that is due first.</summary>
    public byte[] Arrive(TimeSpan now)
    {
        Packet packet = _held.Dequeue();
        long last = _lastArrived.GetValueOrDefault(packet.Link, -1);
        _lastArrived[packet.Link] = Math.Max(last, packet.Number);
        Counts = Counts with
        {
            Overtaken = Counts.Overtaken + (packet.Number < last ? 1 : 0),
            Delay = Counts.Delay + (now - packet.Sent),
        };
        return packet.Frame;
    }

    private sealed record Packet(byte[] Frame, long Number, TimeSpan Sent)
    {
        public (int From, int To) Link => (Frame[SenderAt], Frame[ReceiverAt]);
    }
}
