namespace Broker.Server.Partitions.Producers;

/// <summary>Sequence numbers count records from 0 to int.MaxValue, and then wrap around to 0 (KIP-98).</summary>
internal static class ProducerSequence
{
    public static int Add(int sequence, int records) => (int)(((long)sequence + records) & int.MaxValue);

    public static bool Follows(int last, int next) => Add(last, 1) == next;

    /// <summary>
    /// Whether the first sequence precedes the second. With wraparound, half of all numbers precede any given one.
    /// </summary>
    public static bool IsBehind(int sequence, int later) =>
        ((later - sequence) & int.MaxValue) is > 0 and <= int.MaxValue / 2;
}
