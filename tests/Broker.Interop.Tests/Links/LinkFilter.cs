using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Model;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Breaks links between brokers, but not to clients, with firewall rules on the sandbox's bridge.</summary>
internal sealed class LinkFilter(NamespaceNetwork network)
{
    private const string Table = "bridge links";
    private const int TimedOut = 124;

    private IReadOnlyList<Link> _broken = [];

    public async Task BreakAsync(LinkFault fault, IReadOnlyList<Link> links)
    {
        _broken = links;
        IEnumerable<string> rules =
            from link in links
            let port = fault == LinkFault.Dial ? $"tcp dport {PeerOf(link.To).Port}" : ""
            select $"ip saddr {PeerOf(link.From).Host} ip daddr {PeerOf(link.To).Host} {port} counter drop;";
        await Tool.RunAsync("nft", ["-f", "-"], $$"""
            add table {{Table}}
            delete table {{Table}}
            table {{Table}} {
                chain forward { type filter hook forward priority 0; {{string.Join(' ', rules)}} }
            }

            """);
    }

    public Task HealAsync() => BreakAsync(LinkFault.Drop, []);

    /// <summary>Requires that the brokers have lost packets, and that no broken link can carry a connection.</summary>
    public async Task AssertBrokenAsync()
    {
        JsonNode listed = JsonNode.Parse(await Tool.RunAsync("nft", ["-j", $"list table {Table}"]))!;
        long dropped = listed["nftables"]!.AsArray().SelectMany(each => each!["rule"]?["expr"]?.AsArray() ?? [])
            .Sum(expression => (long?)expression!["counter"]?["packets"] ?? 0);
        Assert.True(dropped > 0 || _broken.Count == 0, "the firewall dropped no packet");
        Assert.All(await Task.WhenAll(_broken.Select(DialAsync)), code => Assert.Equal(TimedOut, code));
    }

    private HostAndPort PeerOf(int broker) => network.AddressesOf(broker).PeerAdvertised;

    private async Task<int> DialAsync(Link link)
    {
        IReadOnlyList<string> enter = network.Enter(link.From);
        string dial = $": </dev/tcp/{PeerOf(link.To).Host}/{PeerOf(link.To).Port}";
        return (await Tool.TryAsync(enter[0], [.. enter.Skip(1), "timeout", "1", "bash", "-c", dial])).Code;
    }
}
