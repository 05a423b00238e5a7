using System.Buffers.Binary;

namespace Broker.MetadataQuorum;

/// <summary>
/// A voter's status in its broker's heartbeats: three little-endian 64-bit numbers and a flag. A voter without a
/// position sends nothing. Readers ignore further bytes.
/// </summary>
/// <param name="IsQuiet">
/// From the leader: the quorum is idle. From a follower: the leader's status stands in for DotNext's heartbeats.
/// </param>
internal readonly record struct VoterBeat(VoterPosition Position, bool IsQuiet)
{
    private const int FlagAt = 3 * sizeof(long);

    public static VoterBeat? Read(ReadOnlySpan<byte> bytes) => bytes.Length <= FlagAt
        ? null
        : new VoterBeat(new(Number(bytes, 0), Number(bytes, 1), Number(bytes, 2)), bytes[FlagAt] != 0);

    public int Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into, Position.Term);
        BinaryPrimitives.WriteInt64LittleEndian(into[sizeof(long)..], Position.Index);
        BinaryPrimitives.WriteInt64LittleEndian(into[(2 * sizeof(long))..], Position.Voters);
        into[FlagAt] = IsQuiet ? (byte)1 : (byte)0;
        return FlagAt + 1;
    }

    private static long Number(ReadOnlySpan<byte> bytes, int index) =>
        BinaryPrimitives.ReadInt64LittleEndian(bytes[(index * sizeof(long))..]);
}
