using System.Net;
using Broker.Server.Configuration;

namespace Broker.Server.Http;

/// <summary>The Host headers that name this broker. Any other may come from a page that uses DNS rebinding.</summary>
internal sealed class AllowedHosts(BrokerOptions options, string boundHost)
{
    private readonly bool _allowsAny = HttpApiSettings.Split(options.HttpApi.AllowedHosts).Contains("*");

    private readonly HashSet<string> _names = new(
        HttpApiSettings.Split(options.HttpApi.AllowedHosts)
            .Concat(options.Listeners.Select(listener => listener.Advertised.Host))
            .Concat(["localhost", boundHost, options.PeerAdvertised.Host, Environment.MachineName])
            .Select(Normalize),
        StringComparer.OrdinalIgnoreCase);

    /// <param name="local">The address that the connection arrived at.</param>
    public bool Contains(string host, IPAddress? local) => _allowsAny || _names.Contains(Normalize(host))
        || (IPAddress.TryParse(host, out IPAddress? address)
            && (IPAddress.IsLoopback(address) || address.MapToIPv6().Equals(local?.MapToIPv6())));

    private static string Normalize(string host) => host.TrimStart('[').TrimEnd(']', '.');
}
