using System.Buffers.Binary;

namespace Broker.Replication;

/// <summary>
/// The header of a broker heartbeat: the sender's election backoff in milliseconds, or nothing if it has none. Older
/// brokers ignore the header, so it needs no feature level.
/// </summary>
internal static class BeatCodec
{
    public static PeerFrame Write(PeerFrame frame, TimeSpan backoff)
    {
        if (backoff > TimeSpan.Zero)
        {
            BinaryPrimitives.WriteInt32LittleEndian(frame.GetSpan(sizeof(int)), (int)backoff.TotalMilliseconds);
            frame.Advance(sizeof(int));
        }

        return frame.Seal();
    }

    public static TimeSpan Read(ReadOnlySpan<byte> header) =>
        TimeSpan.FromMilliseconds(BinaryPrimitives.TryReadInt32LittleEndian(header, out int backoff) ? backoff : 0);
}
