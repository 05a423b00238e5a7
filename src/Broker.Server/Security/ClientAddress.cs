using System.Net;

namespace Broker.Server.Security;

/// <summary>IP addresses as ACLs and quotas name them.</summary>
internal static class ClientAddress
{
    /// <summary>The form in which connections report the address. Null if the text is not an IP address.</summary>
    public static string? Normalize(string text)
    {
        // The parser also accepts "10", "10.1" and octal parts, which are more likely to be mistakes.
        if (!IPAddress.TryParse(text, out IPAddress? address) || (!text.Contains(':') && address.ToString() != text))
            return null;

        return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }
}
