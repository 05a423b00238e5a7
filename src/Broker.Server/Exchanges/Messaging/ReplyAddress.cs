using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// A direct reply-to address: a broker and a secret. The id of its queue is the address's hash, so no address leads to
/// a declared queue, which ACLs protect.
/// </summary>
internal static class ReplyAddress
{
    private const string Prefix = TopologyNames.DirectReplyTo + ".";

    public static string Create(BrokerId self, Guid random) =>
        $"{Prefix}{self.Value}.{Base64Url.EncodeToString(SHA256.HashData(random.ToByteArray()).AsSpan(0, 16))}";

    /// <summary>The declaration of its queue, which is not stored. Null if the name is no such address.</summary>
    public static QueueDeclaration? Resolve(string host, string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal)
            || name[Prefix.Length..].Split('.') is not [var owner, _]
            || !int.TryParse(owner, NumberStyles.None, CultureInfo.InvariantCulture, out int broker))
        {
            return null;
        }

        var id = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{name} {host}")).AsSpan(0, 16));
        return new(host, name) { Id = new(id), Topic = TopologyNames.DirectReplyTo, Owner = new(broker) };
    }
}
