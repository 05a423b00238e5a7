using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Broker.Metadata;

/// <summary>IP addresses as ACLs and quotas name them.</summary>
internal static class ClientAddress
{
    private const int MappedPrefixBits = 96;

    /// <summary>The form in which connections report the address. Null if the text is not an IP address.</summary>
    public static string? Normalize(string text)
    {
        // The parser also accepts "10", "10.1" and octal parts, which are more likely to be mistakes.
        if (!IPAddress.TryParse(text, out IPAddress? address) || (!text.Contains(':') && address.ToString() != text))
            return null;

        return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }

    /// <summary>Parses CIDR notation (KIP-1276), and ignores the bits after the prefix. Null for other text.</summary>
    public static IPNetwork? RangeOf(string text)
    {
        if (text.Split('/') is not [var first, { Length: <= 3 } prefix] || first.AsSpan().ContainsAny('%', '[')
            || !int.TryParse(prefix, NumberStyles.None, CultureInfo.InvariantCulture, out int length)
            || Normalize(first) is not { } normal)
        {
            return null;
        }

        // Connections report a mapped address as IPv4.
        IPAddress address = IPAddress.Parse(normal);
        bool isV4 = address.AddressFamily == AddressFamily.InterNetwork;
        length -= isV4 && first.Contains(':') ? MappedPrefixBits : 0;
        return length >= 0 && length <= (isV4 ? 32 : 128) ? new IPNetwork(address, length) : null;
    }
}
