using System.Net;
using System.Net.Sockets;
using Broker.Model;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>The names of one host. Brokers and clients use the first; its certificate has all of them.</summary>
internal sealed record HostNames(string[] All)
{
    public string Name => All[0];

    /// <summary>Reads <c>NAME,NAME…</c>.</summary>
    public static HostNames Parse(string text) =>
        new([.. text.Split(',', StringSplitOptions.TrimEntries).Select(Normalize).Distinct()]);

    /// <summary>Whether Java's TLS accepts a normalized name, which excludes some that DNS resolves.</summary>
    public static bool SuitsJava(string name) => IPAddress.TryParse(name, out _) || name.Split('.').All(label =>
        label is [not '-', ..] and [.., not '-'] && label.All(c => char.IsAsciiLetterOrDigit(c) || c == '-'));

    /// <summary>The home directory of a host, as a shell word for <c>scp</c>.</summary>
    public static string ScpTarget(string name) => Shell.Quote(name.Contains(':') ? $"[{name}]:" : $"{name}:");

    public static string Normalize(string name)
    {
        // The parser also takes "3" and "10.1" for IPv4 addresses.
        if (IPAddress.TryParse(name, out IPAddress? address) && !name.StartsWith('[')
            && (address.AddressFamily == AddressFamily.InterNetworkV6 || address.ToString() == name))
        {
            return address.ToString();
        }

        return address is null && Uri.CheckHostName(name) == UriHostNameType.Dns && Shell.IsPlainHost(name)
            ? name.TrimEnd('.').ToLowerInvariant()
            : throw new UsageException($"'{name}' is not a host name or IP address. Write it without a user or port.");
    }
}
