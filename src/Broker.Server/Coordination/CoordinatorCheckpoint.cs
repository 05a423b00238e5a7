using System.Buffers;
using System.Buffers.Binary;
using Broker.Storage;

namespace Broker.Server.Coordination;

/// <summary>
/// The checkpoint format of a coordinator's replica, big-endian: u8 version | i32 length | the partition's own state |
/// i32 record count | for each record: i32 length, key, i32 length, value, encoded as in the log. The enclosing file
/// has the checksum.
/// </summary>
internal static class CoordinatorCheckpoint
{
    public delegate void Taker(byte[] key, byte[] value);

    /// <param name="version">Identifies the coordinator type. Must differ from a plain partition's versions.</param>
    public static void Write(
        IBufferWriter<byte> into,
        byte version,
        ReadOnlySpan<byte> partition,
        IReadOnlyCollection<(byte[] Key, byte[]? Value)> records) =>
        Write(into, version, partition, records.Count, records);

    /// <summary>Takes the records one at a time, so that they need not all be in memory.</summary>
    public static void Write(
        IBufferWriter<byte> into,
        byte version,
        ReadOnlySpan<byte> partition,
        int count,
        IEnumerable<(byte[] Key, byte[]? Value)> records)
    {
        into.Write([version]);
        WritePiece(into, partition);
        WriteNumber(into, count);
        foreach ((byte[] key, byte[]? value) in records)
        {
            WritePiece(into, key);
            WritePiece(into, value);
        }
    }

    /// <summary>Passes each record to <paramref name="take"/>, and returns the partition's own state.</summary>
    /// <param name="bytes">Starts after the version. On return, starts after the records.</param>
    /// <exception cref="StorageException">The checkpoint is truncated.</exception>
    public static ReadOnlySpan<byte> Read(scoped ref ReadOnlySpan<byte> bytes, Taker take)
    {
        ReadOnlySpan<byte> partition = TakePiece(ref bytes);
        for (int left = TakeNumber(ref bytes); left > 0; left--)
        {
            byte[] key = TakePiece(ref bytes).ToArray();
            take(key, TakePiece(ref bytes).ToArray());
        }

        return partition;
    }

    public static void WriteNumber(IBufferWriter<byte> into, int number)
    {
        BinaryPrimitives.WriteInt32BigEndian(into.GetSpan(sizeof(int)), number);
        into.Advance(sizeof(int));
    }

    public static void WritePiece(IBufferWriter<byte> into, ReadOnlySpan<byte> piece)
    {
        WriteNumber(into, piece.Length);
        into.Write(piece);
    }

    /// <exception cref="StorageException">The checkpoint is truncated.</exception>
    public static int TakeNumber(scoped ref ReadOnlySpan<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(bytes, out int number) || number < 0)
            throw new StorageException("The coordinator checkpoint is truncated.");
        bytes = bytes[sizeof(int)..];
        return number;
    }

    /// <exception cref="StorageException">The checkpoint is truncated.</exception>
    public static ReadOnlySpan<byte> TakePiece(scoped ref ReadOnlySpan<byte> bytes)
    {
        int length = TakeNumber(ref bytes);
        if (length > bytes.Length)
            throw new StorageException("The coordinator checkpoint is truncated.");
        ReadOnlySpan<byte> piece = bytes[..length];
        bytes = bytes[length..];
        return piece;
    }
}
