using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>Checks that a bundle is for this machine.</summary>
internal static class HostCheck
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The addresses of a name; none if the lookup fails or times out.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string name, CancellationToken token)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(name, token).WaitAsync(LookupTimeout, token);
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }

    /// <summary>Only the first counts: for this machine's own name, .NET appends the interfaces' addresses.</summary>
    public static bool AreLoopback(IPAddress[] addresses) =>
        addresses is [var first, ..] && IPAddress.IsLoopback(first);

    /// <param name="name">The host that the bundle advertises. Its other names may be shared, as by a proxy.</param>
    /// <exception cref="UsageException">It is another machine.</exception>
    public static async Task VerifyAsync(string name, CancellationToken token)
    {
        string own = Dns.GetHostName();
        IPAddress[] addresses = await ResolveAsync(name, token);
        IEnumerable<IPAddress> local = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(each => each.GetIPProperties().UnicastAddresses).Select(each => each.Address);
        if (own.Equals(name, StringComparison.OrdinalIgnoreCase)
            || addresses.Any(IPAddress.IsLoopback) || addresses.Intersect(local).Any())
        {
            return;
        }

        throw new UsageException(addresses.Length == 0
            ? $"this bundle is for {name}, which does not resolve on this host, {own}. Add the name to DNS or "
                + "/etc/hosts, or install this host's own bundle."
            : $"this bundle is for {name} ({string.Join(", ", addresses)}), but this host is {own}, and has no such "
                + "address. Install this host's own bundle. Behind NAT, add --skip-host-check.");
    }
}
