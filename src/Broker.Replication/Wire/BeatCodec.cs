using System.Buffers.Binary;

namespace Broker.Replication;

/// <summary>
/// The header of a broker heartbeat: three little-endian 32-bit numbers, and then a status of any length. The numbers
/// are the sender's election backoff in milliseconds, its round, and the receiver's round that it got last.
/// </summary>
internal static class BeatCodec
{
    private const int RoundAt = sizeof(int);
    private const int EchoAt = 2 * sizeof(int);
    private const int StatusAt = 3 * sizeof(int);

    public static PeerFrame Write(PeerFrame frame, TimeSpan backoff, uint round, uint echo, ReadOnlySpan<byte> status)
    {
        Span<byte> header = frame.GetSpan(StatusAt + status.Length);
        BinaryPrimitives.WriteInt32LittleEndian(header, (int)backoff.TotalMilliseconds);
        BinaryPrimitives.WriteUInt32LittleEndian(header[RoundAt..], round);
        BinaryPrimitives.WriteUInt32LittleEndian(header[EchoAt..], echo);
        status.CopyTo(header[StatusAt..]);
        frame.Advance(StatusAt + status.Length);
        return frame.Seal();
    }

    public static TimeSpan Read(ReadOnlySpan<byte> header) =>
        TimeSpan.FromMilliseconds(BinaryPrimitives.TryReadInt32LittleEndian(header, out int backoff) ? backoff : 0);

    /// <summary>Null if the header is too short.</summary>
    public static (uint Round, uint Echo)? ReadRounds(ReadOnlySpan<byte> header) => header.Length < StatusAt
        ? null
        : (BinaryPrimitives.ReadUInt32LittleEndian(header[RoundAt..]),
            BinaryPrimitives.ReadUInt32LittleEndian(header[EchoAt..]));

    public static ReadOnlySpan<byte> ReadStatus(ReadOnlySpan<byte> header) =>
        header.Length < StatusAt ? [] : header[StatusAt..];
}
