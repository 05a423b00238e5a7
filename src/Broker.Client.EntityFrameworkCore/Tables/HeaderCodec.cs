namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>Stores each header as its name, a varint of the value's length plus 1 (0 is null), and the value.</summary>
internal static class HeaderCodec
{
    public static byte[] Encode(IEnumerable<KeyValuePair<string, byte[]?>> headers)
    {
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes);
        foreach ((string name, byte[]? value) in headers)
        {
            writer.Write(name);
            writer.Write7BitEncodedInt(value is null ? 0 : value.Length + 1);
            writer.Write(value.AsSpan());
        }

        return bytes.ToArray();
    }

    public static List<KeyValuePair<string, byte[]?>> Decode(byte[] bytes)
    {
        List<KeyValuePair<string, byte[]?>> headers = [];
        using BinaryReader reader = new(new MemoryStream(bytes));
        while (reader.BaseStream.Position < bytes.Length)
        {
            string name = reader.ReadString();
            int length = reader.Read7BitEncodedInt() - 1;
            if (length > bytes.Length - reader.BaseStream.Position)
                throw new EndOfStreamException($"the value of header '{name}' is truncated");
            headers.Add(new(name, length < 0 ? null : reader.ReadBytes(length)));
        }

        return headers;
    }
}
