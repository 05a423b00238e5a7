using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Model;

namespace Broker.Chaos.Network;

/// <summary>The nftables rules that drop packets between brokers on the bridge, and their counters.</summary>
/// <param name="peerOf">A broker's peer address.</param>
internal sealed class BridgeFirewall(Func<int, HostAndPort> peerOf)
{
    private const string Table = "bridge chaos";
    private const string Lost = "lost";

    /// <summary>The packets that a table's named counters have counted.</summary>
    /// <param name="enter">The prefix that runs a command in the table's network namespace.</param>
    public static async Task<Dictionary<string, long>> ReadCountersAsync(string table, params string[] enter)
    {
        string[] command = [.. enter, "nft", "-j", $"list counters table {table}"];
        return JsonNode.Parse(await Tool.RunAsync(command[0], command[1..]))!["nftables"]!.AsArray()
            .Select(each => each!["counter"]).OfType<JsonNode>()
            .ToDictionary(counter => (string)counter["name"]!, counter => (long)counter["packets"]!);
    }

    public static Task CreateAsync() => ApplyAsync($$"""
        table {{Table}} {
            set lossy { type ipv4_addr; }
            counter {{Lost}} { }
            chain {{ChainOf(LinkFault.Drop)}} { }
            chain {{ChainOf(LinkFault.Dial)}} { }
            chain {{ChainOf(LinkFault.SlowDial)}} { }
            chain forward {
                type filter hook forward priority 0;
                jump {{ChainOf(LinkFault.Drop)}};
                jump {{ChainOf(LinkFault.Dial)}};
                jump {{ChainOf(LinkFault.SlowDial)}};
                ip saddr @lossy numgen random mod 100 < 15 counter name {{Lost}} drop;
                ip daddr @lossy numgen random mod 100 < 15 counter name {{Lost}} drop;
            }
        }
        """);

    public static async Task<long> CountAsync(IEnumerable<Link> links, LinkFault fault)
    {
        Dictionary<string, long> counters = await ReadCountersAsync(Table);
        return links.Sum(link => counters.GetValueOrDefault(CounterOf(fault, link)));
    }

    public static async Task<long> CountLostAsync() => (await ReadCountersAsync(Table))[Lost];

    /// <summary>Replaces the fault's rules in one transaction, so that the links that stay broken never work.</summary>
    public Task CutAsync(IEnumerable<Link> links, LinkFault fault) => ApplyAsync(
    [
        $"flush chain {Table} {ChainOf(fault)}",
        fault == LinkFault.SlowDial
            ? $"add set {Table} dialed {{ type ipv4_addr . inet_service; flags dynamic,timeout; timeout 10s; }}"
            : "",
        .. links.Select(link => $"""
            add counter {Table} {CounterOf(fault, link)}
            add rule {Table} {ChainOf(fault)} {MatchOf(fault, link)} counter name {CounterOf(fault, link)} drop
            """),
    ]);

    /// <summary>From now on, about every seventh packet between these brokers and others is lost.</summary>
    public Task LoseAsync(IReadOnlyCollection<int> nodes) => ApplyAsync(nodes.Count == 0
        ? $"flush set {Table} lossy"
        : $"add element {Table} lossy {{ {string.Join(", ", nodes.Select(node => peerOf(node).Host))} }}");

    public Task DropAsync(int node, int percent)
    {
        string drop = $"{peerOf(node).Host} numgen random mod 100 <= {percent - 1} counter name {Lost} drop";
        return ApplyAsync($$"""
            table {{TableOf(node)}} {
                counter {{Lost}} { }
                chain sent { type filter hook prerouting priority 0; ip saddr {{drop}}; }
                chain received { type filter hook postrouting priority 0; ip daddr {{drop}}; }
            }
            """);
    }

    public async Task<long> StopDroppingAsync(int node)
    {
        long dropped = (await ReadCountersAsync(TableOf(node)))[Lost];
        await ApplyAsync($"delete table {TableOf(node)}");
        return dropped;
    }

    private string TableOf(int node) => $"bridge host_{peerOf(node).Host}";

    private static Task<string> ApplyAsync(params string[] commands) =>
        Tool.RunAsync("nft", ["-f", "-"], string.Join('\n', commands) + "\n");

    private static string ChainOf(LinkFault fault) => $"links_{fault}";

    private static string CounterOf(LinkFault fault, Link link) => $"links_{fault}_{link.From}_{link.To}";

    private string MatchOf(LinkFault fault, Link link) =>
        $"ip saddr {peerOf(link.From).Host} ip daddr {peerOf(link.To).Host} " + fault switch
        {
            LinkFault.Dial => $"tcp dport {peerOf(link.To).Port}",

            // Only the first SYN of each connection, which TCP repeats after a second.
            LinkFault.SlowDial => $"tcp dport {peerOf(link.To).Port} tcp flags & (syn|ack) == syn "
                + "ip saddr . tcp sport != @dialed add @dialed { ip saddr . tcp sport }",
            _ => "",
        };
}
