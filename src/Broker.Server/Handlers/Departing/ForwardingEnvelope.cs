using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Broker.Model;
using Broker.Server.Network;
using Broker.Server.Security;

namespace Broker.Server.Handlers.Departing;

/// <summary>
/// Carries the client's principal and address with a forwarded request.
/// It starts like a request header with API key -1.
/// </summary>
internal static class ForwardingEnvelope
{
    private const short Marker = -1;
    private const int HeaderBytes = 8;

    public static byte[] Wrap(ClientIdentity client, ReadOnlySpan<byte> request)
    {
        using var prefix = new MemoryStream();
        using var writer = new BinaryWriter(prefix);
        writer.Write(Marker);
        writer.Write(request[sizeof(short)..HeaderBytes]);
        writer.Write(client.Address);
        writer.Write(client.Principal.Name);
        writer.Write(client.Principal.Roles.Length);
        foreach (string role in client.Principal.Roles)
            writer.Write(role);
        return [.. prefix.ToArray(), .. request];
    }

    /// <summary>Strips the envelope.</summary>
    /// <returns>The client, or null if the bytes are malformed.</returns>
    public static ClientIdentity? Unwrap(BrokerId forwarder, ref ReadOnlyMemory<byte> body)
    {
        if (body.Length < HeaderBytes || BinaryPrimitives.ReadInt16BigEndian(body.Span) != Marker)
            return null;

        ArraySegment<byte> bytes =
            MemoryMarshal.TryGetArray(body, out ArraySegment<byte> array) ? array : body.ToArray();
        using var stream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count) { Position = HeaderBytes };
        using var reader = new BinaryReader(stream);
        try
        {
            (string address, string name) = (reader.ReadString(), reader.ReadString());
            List<string> roles = [];
            for (int left = reader.ReadInt32(); left > 0; left--)
                roles.Add(reader.ReadString());
            body = body[(int)stream.Position..];
            var principal = new Principal(name) { Roles = [.. roles] };
            return body.Length < HeaderBytes
                ? null
                : ClientIdentity.Of(forwarder) with { Address = address, Principal = principal };
        }
        catch (Exception malformed) when (malformed is IOException or FormatException)
        {
            return null;
        }
    }
}
