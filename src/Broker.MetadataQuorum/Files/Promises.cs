using System.Buffers.Binary;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// What a voter has promised to its peers: a checksummed lower bound for DotNext's files, which have no checksum. Older
/// broker versions ignore the file, so it may be missing or stale.
/// </summary>
/// <param name="State">The last term and vote that a peer may have seen.</param>
/// <param name="LastIndex">The last entry that the voter may have acknowledged.</param>
/// <param name="CommitIndex">An index that is known to be committed.</param>
/// <param name="InstalledIndex">The last snapshot from a leader. Local entries up to it may conflict with it.</param>
internal sealed record Promises(TermAndVote State, long LastIndex, long CommitIndex, long InstalledIndex)
{
    public const string FileName = "promises";

    // CRC-32C of the rest, format version, three indexes, term and vote.
    private const int Version = 1;
    private const int StateOffset = 32;

    private static int Size => StateOffset + TermAndVote.Size;

    /// <summary>Returns null if the bytes are corrupt.</summary>
    public static Promises? Decode(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= Size
        && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes[4..Size])
        && BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]) == Version
        && TermAndVote.Decode(bytes[StateOffset..Size]) is { } state
            ? new Promises(
                state,
                BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]))
            : null;

    public byte[] Encode()
    {
        byte[] bytes = new byte[Size];
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), Version);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), LastIndex);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), CommitIndex);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), InstalledIndex);
        State.Encode().CopyTo(bytes, StateOffset);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes.AsSpan(4)));
        return bytes;
    }
}
