using System.Buffers;
using System.Buffers.Binary;

namespace Broker.Client.SchemaRegistry.Serialization;

/// <summary>Confluent's framing of a key or value: a zero byte and the big-endian schema id.</summary>
public static class SchemaIdPrefix
{
    /// <summary>The length of the prefix in bytes.</summary>
    public const int Size = 5;

    /// <summary>Writes the prefix. The payload follows it.</summary>
    public static void Write(int id, IBufferWriter<byte> output)
    {
        Span<byte> prefix = output.GetSpan(Size);
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], id);
        output.Advance(Size);
    }

    /// <summary>Returns the schema id of a key or value.</summary>
    /// <exception cref="InvalidDataException">The data has no such prefix.</exception>
    public static int Read(ReadOnlySpan<byte> data, in SerdeContext context)
    {
        // With a schema GUID in this header there is no prefix, but the payload may look like one.
        string guidHeader = context.IsKey ? "__key_schema_id" : "__value_schema_id";
        for (int i = 0; i < context.Headers.Count; i++)
        {
            if (context.Headers[i].Key == guidHeader)
            {
                throw new InvalidDataException($"the data has its schema in the header {guidHeader}, which is not "
                    + "supported; configure its producer to write the schema id as a prefix");
            }
        }

        return data is [0, _, _, _, _, ..] && BinaryPrimitives.ReadInt32BigEndian(data[1..]) is >= 0 and int id
            ? id
            : throw new InvalidDataException(
                "the data does not start with a zero byte and a schema id; check that its producer uses the registry");
    }
}
