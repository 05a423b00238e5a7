using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Broker.Tiering.Stores.External;

/// <summary>The body of an HTTP upload.</summary>
internal static class UploadBody
{
    public static Stream StreamOf(ReadOnlyMemory<byte> data) =>
        MemoryMarshal.TryGetArray(data, out ArraySegment<byte> segment)
            ? new MemoryStream(segment.Array!, segment.Offset, segment.Count, writable: false)
            : new MemoryStream(data.ToArray(), writable: false);

    /// <summary>For <c>Content-MD5</c>, the only checksum that all compatible servers verify.</summary>
    public static byte[] DigestOf(ReadOnlyMemory<byte> data) => MD5.HashData(data.Span);
}
