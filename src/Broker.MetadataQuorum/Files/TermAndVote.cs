using System.Buffers.Binary;
using DotNext.Net.Cluster;

namespace Broker.MetadataQuorum;

/// <summary>The content of DotNext's <c>state</c> file: a presence byte, the vote and the term. No checksum.</summary>
internal sealed record TermAndVote(long Term, ClusterMemberId? Vote)
{
    public const string FileName = "state";

    public static readonly TermAndVote Initial = new(0, null);

    public static int Size => TermOffset + sizeof(long);

    private static int TermOffset => 1 + ClusterMemberId.Size;

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static TermAndVote? Decode(ReadOnlySpan<byte> bytes) => bytes.Length == Size && bytes[0] <= 1
        ? new TermAndVote(
            BinaryPrimitives.ReadInt64LittleEndian(bytes[TermOffset..]),
            bytes[0] == 1 ? new ClusterMemberId(bytes[1..]) : null)
        : null;

    public byte[] Encode()
    {
        byte[] bytes = new byte[Size];
        if (Vote is { } vote)
        {
            bytes[0] = 1;
            vote.Format(bytes.AsSpan(1));
        }

        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(TermOffset), Term);
        return bytes;
    }
}
