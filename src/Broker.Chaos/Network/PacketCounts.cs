namespace Broker.Chaos.Network;

/// <summary>What has become of packets that were disturbed.</summary>
/// <param name="Sent">How many there were.</param>
/// <param name="Copies">How many arrived besides, because some arrived more than once.</param>
/// <param name="Overtaken">How many arrived after one that the same broker had sent to the same one later.</param>
/// <param name="Delay">How much later than sent they all arrived, taken together.</param>
internal readonly record struct PacketCounts(long Sent, long Copies, long Overtaken, TimeSpan Delay)
{
    public static PacketCounts operator -(PacketCounts now, PacketCounts before) => new(
        now.Sent - before.Sent,
        now.Copies - before.Copies,
        now.Overtaken - before.Overtaken,
        now.Delay - before.Delay);
}
