using System.Buffers.Binary;

namespace Broker.Schemas;

/// <summary>Confluent's framing of a key or value: a zero byte, the big-endian schema id, and the payload.</summary>
internal static class WireFormat
{
    public const int HeaderSize = 5;

    /// <summary>Splits a key or value. False if it does not start with the header.</summary>
    public static bool TryRead(ReadOnlySpan<byte> record, out int schemaId, out ReadOnlySpan<byte> payload)
    {
        bool framed = record.Length >= HeaderSize && record[0] == 0;
        schemaId = framed ? BinaryPrimitives.ReadInt32BigEndian(record[1..]) : 0;
        payload = framed ? record[HeaderSize..] : default;
        return framed;
    }

    /// <summary>The header followed by the payload.</summary>
    public static byte[] Frame(int schemaId, ReadOnlySpan<byte> payload)
    {
        byte[] record = new byte[HeaderSize + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(record.AsSpan(1), schemaId);
        payload.CopyTo(record.AsSpan(HeaderSize));
        return record;
    }
}
