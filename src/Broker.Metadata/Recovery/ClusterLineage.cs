using System.Buffers.Binary;
using System.Text;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Derives the id of a recovered cluster. Brokers of every version refuse peers with another cluster id, which fences
/// old disks. The new id keeps the first 10 bytes, increments the next 2, and ends with a checksum of the old id and
/// the survivors. So survivors derive the same id independently, and an old disk can recognize a successor.
/// </summary>
internal static class ClusterLineage
{
    private const int GenerationOffset = 10;
    private const int ChecksumOffset = 12;

    public static ClusterId Successor(ClusterId cluster, IEnumerable<BrokerId> survivors)
    {
        byte[] bytes = cluster.Value.ToByteArray(bigEndian: true);
        uint checksum = Crc32C.Compute([.. bytes, .. Encoding.ASCII.GetBytes(string.Join(',', survivors.Order()))]);
        BinaryPrimitives.WriteInt16BigEndian(bytes.AsSpan(GenerationOffset), unchecked((short)(Generation(bytes) + 1)));
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(ChecksumOffset), checksum);
        return new ClusterId(new Guid(bytes, bigEndian: true));
    }

    /// <summary>Whether <paramref name="later"/> has the same origin and has been recovered more often.</summary>
    public static bool Supersedes(ClusterId later, ClusterId earlier) => later.Supersedes(earlier);

    private static short Generation(byte[] id) => BinaryPrimitives.ReadInt16BigEndian(id.AsSpan(GenerationOffset));
}
