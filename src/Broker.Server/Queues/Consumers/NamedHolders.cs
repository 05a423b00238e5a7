using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Broker.Server.Queues.Consumers;

/// <summary>
/// The lock holders of a named consumer. Each of its requests has its own, so that an old receipt cannot settle a later
/// delivery. They share a prefix, which identifies the consumer.
/// </summary>
internal static class NamedHolders
{
    private const uint Marker = 0x6e616d65;
    private const string MarkerText = "6e616d65-";
    private const int PrefixLength = 28;

    /// <summary>Four bytes of marker, eight of the name's hash, and four of a random id.</summary>
    public static Guid Create(string user, string name, Guid random)
    {
        Span<byte> bytes = random.ToByteArray();
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Marker);
        SHA256.HashData(Encoding.UTF8.GetBytes($"{name.Length} {name} {user}")).AsSpan(0, 8).CopyTo(bytes[4..]);
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>The prefix of a named consumer's holder. Any other member is its own consumer.</summary>
    public static string ConsumerOf(string member) => IsNamed(member) ? member[..PrefixLength] : member;

    public static bool IsNamed(string id) =>
        id.Length >= PrefixLength && id.StartsWith(MarkerText, StringComparison.Ordinal);
}
