using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The index that the leader had flushed when it created an entry. It is evidence only for the replica and incarnation
/// that wrote it: a follower stores the same bytes, but has a different flushed index.
/// </summary>
internal readonly record struct WriterMark(uint Writer, LogIndex Flushed)
{
    /// <summary>The 32-bit form of an incarnation that frames carry; never 0.</summary>
    public static uint TagOf(Incarnation incarnation)
    {
        Span<byte> bytes = stackalloc byte[16];
        incarnation.Value.TryWriteBytes(bytes, bigEndian: true, out _);
        return Math.Max(1, BinaryPrimitives.ReadUInt32LittleEndian(bytes));
    }
}
