using System.Buffers.Binary;
using Broker.Server.Security;

namespace Broker.Server.Network.Tunnels;

/// <summary>The caller, which the opening broker sends first. Later versions may append fields.</summary>
/// <param name="IsAuthorized">The opening broker has checked the ACLs.</param>
internal sealed record TunnelHeader(Principal Principal, string Address, bool IsAuthorized = false)
{
    private const int MaxBytes = 128 << 10;

    /// <summary>
    /// The caller is anonymous although the opening broker requires authentication, so it used a Kafka listener that is
    /// open on purpose.
    /// </summary>
    public bool UsedOpenListener { get; init; }

    /// <exception cref="IOException">The header is incomplete or malformed.</exception>
    public static async Task<TunnelHeader> ReadAsync(Stream stream, CancellationToken token)
    {
        byte[] prefix = await stream.ReadBytesAsync(sizeof(int), token);
        if (BinaryPrimitives.ReadInt32LittleEndian(prefix) is not (> 0 and <= MaxBytes and int length))
            throw new IOException("The tunnel header has an invalid length.");
        byte[] bytes = await stream.ReadBytesAsync(length, token);
        using var reader = new BinaryReader(new MemoryStream(bytes));
        try
        {
            (string address, string name) = (reader.ReadString(), reader.ReadString());
            List<string> roles = [];
            for (int left = reader.ReadInt32(); left > 0; left--)
                roles.Add(reader.ReadString());
            bool isAuthorized = reader.BaseStream.Position < length && reader.ReadBoolean();
            return new TunnelHeader(new Principal(name) { Roles = [.. roles] }, address, isAuthorized)
            {
                UsedOpenListener = reader.BaseStream.Position < length && reader.ReadBoolean(),
            };
        }
        catch (FormatException malformed)
        {
            throw new IOException("The tunnel header is malformed.", malformed);
        }
    }

    public byte[] ToBytes()
    {
        using var buffer = new MemoryStream();
        using var writer = new BinaryWriter(buffer);
        writer.Write(0);
        writer.Write(Address);
        writer.Write(Principal.Name);
        writer.Write(Principal.Roles.Length);
        foreach (string role in Principal.Roles)
            writer.Write(role);
        if (IsAuthorized || UsedOpenListener)
            writer.Write(IsAuthorized);
        if (UsedOpenListener)
            writer.Write(true);
        byte[] bytes = buffer.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        return bytes;
    }
}
