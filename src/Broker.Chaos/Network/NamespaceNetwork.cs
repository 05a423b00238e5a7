using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Model;

namespace Broker.Chaos.Network;

/// <summary>
/// A network namespace for each broker, with a cable (a veth pair) to one bridge, where this program is too. All of
/// it lies in the sandbox that scripts/chaos starts this program in, and is gone with it: hence the same names in
/// every run.
/// </summary>
internal sealed class NamespaceNetwork : INetwork
{
    private const string Subnet = "10.77.0";
    private const string Bridge = "lan";
    private const int Self = 254;
    private const int ClientPort = 9092;
    private const int PeerPort = 9192;
    private const int HttpPort = 8080;
    private const int AmqpPort = 5672;
    private const int SchemaRegistryPort = 8081;
    private const StringSplitOptions Tidy = StringSplitOptions.RemoveEmptyEntries;

    private static readonly TimeSpan ResetTime = TimeSpan.FromMilliseconds(300);

    private readonly int _nodes;
    private readonly BridgeFirewall _firewall = new(node => new HostAndPort(Address(node), PeerPort));
    private Detour? _detour;

    private NamespaceNetwork(int nodes) => _nodes = nodes;

    public static async Task<NamespaceNetwork> CreateAsync(int nodes)
    {
        if (!Sandbox.IsThere)
        {
            throw new ClusterException($"{Sandbox.Missing}; use --network proxy");
        }

        // The names of network namespaces are files there; nobody outside of the sandbox sees them.
        await Tool.RunAsync("mount", ["-t", "tmpfs", "network-names", "/run"]);
        StringBuilder commands = new();
        commands.AppendLine(CultureInfo.InvariantCulture, $"""
            link set lo up
            link add {Bridge} type bridge
            address add {Address(Self)}/24 dev {Bridge}
            link set {Bridge} up
            """);
        for (int node = 1; node <= nodes; node++)
        {
            await Tool.RunAsync("ip", ["netns", "add", Name(node)]);
            commands.AppendLine(CultureInfo.InvariantCulture, $"""
                link add {Cable(node)} type veth peer name eth0 netns {Name(node)}
                link set {Cable(node)} master {Bridge} up
                """);
        }

        await Tool.RunAsync("ip", ["-batch", "-"], commands.ToString());
        for (int node = 1; node <= nodes; node++)
        {
            await Tool.RunAsync("ip", ["-netns", Name(node), "-batch", "-"], $"""
                address add {Address(node)}/24 dev eth0
                link set eth0 up
                link set lo up

                """);
        }

        await BridgeFirewall.CreateAsync();
        return new NamespaceNetwork(nodes);
    }

    public NodeAddresses AddressesOf(int node)
    {
        HostAndPort client = new(Address(node), ClientPort);
        HostAndPort peer = new(Address(node), PeerPort);
        return new NodeAddresses(client, client, peer, peer, At(HttpPort), At(AmqpPort), At(SchemaRegistryPort));

        HostAndPort At(int port) => client with { Port = port };
    }

    public IReadOnlyList<string> Enter(int node) => ["nsenter", $"--net=/run/netns/{Name(node)}"];

    /// <remarks>A delay needs <see cref="PrepareDetourAsync"/>, and covers all of a broker's links or none.</remarks>
    public async Task CutAsync(IReadOnlyCollection<Link> links, LinkFault fault = LinkFault.Drop)
    {
        if (fault == LinkFault.Delay)
        {
            IEnumerable<int> distant =
                Enumerable.Range(1, _nodes).Where(node => LinkGraph.LinksOf([node], _nodes).All(links.Contains));
            await DisturbAsync($"{fault}", new Disturbance([.. distant], sent => [sent + INetwork.LinkDelay]));
            return;
        }

        await _firewall.CutAsync(links, fault);
        if (fault == LinkFault.SlowDial)
        {
            await Task.WhenAll(
                from link in links
                group Address(link.To) by link.From into targets
                let match = $"ip daddr {{ {string.Join(", ", targets)} }} tcp dport {PeerPort}"
                select ResetAsync(targets.Key, "redials", match));
        }
    }

    public async Task<LinkCounts> CountAsync(IReadOnlyCollection<Link> links, LinkFault fault) => fault switch
    {
        LinkFault.Delay => new(Packets: Disturbed.Sent),
        LinkFault.SlowDial => new(Connections: await BridgeFirewall.CountAsync(links, fault)),
        _ => new(Packets: await BridgeFirewall.CountAsync(links, fault)),
    };

    /// <inheritdoc cref="BridgeFirewall.LoseAsync"/>
    public Task LoseAsync(IReadOnlyCollection<int> nodes) => _firewall.LoseAsync(nodes);

    /// <summary>Drops a share of all IP packets to and from a broker, including those of clients.</summary>
    public Task DropAsync(int node, int percent) => _firewall.DropAsync(node, percent);

    /// <returns>The number of dropped packets.</returns>
    public Task<long> StopDroppingAsync(int node) => _firewall.StopDroppingAsync(node);

    /// <summary>Before anything is disturbed.</summary>
    public async Task PrepareDetourAsync() => _detour ??= await Detour.CreateAsync(
        Bridge, Enumerable.Range(1, _nodes).Select(Cable), Address, Address(Self));

    /// <summary>What has become of all packets that were disturbed.</summary>
    public PacketCounts Disturbed => _detour!.Counts;

    /// <summary>From now on this is done to packets between brokers by that name.</summary>
    public Task DisturbAsync(string name, Disturbance disturbance) => _detour!.SetAsync(name, disturbance);

    /// <summary>What these brokers send and get, clients' traffic too, takes as long as over a slow line.</summary>
    public async Task SlowAsync(IReadOnlyCollection<int> nodes, bool isSlow, string rate = "4mbit")
    {
        string line = $"tbf rate {rate} burst 16kbit latency 500ms";
        string verb = isSlow ? "add" : "del";
        foreach (int node in nodes)
        {
            string how = isSlow ? line : "";
            await Tool.RunAsync("tc", [.. $"qdisc {verb} dev {Cable(node)} root {how}".Split(' ', Tidy)]);
            await Tool.RunAsync("tc", [.. $"-netns {Name(node)} qdisc {verb} dev eth0 root {how}".Split(' ', Tidy)]);
        }
    }

    /// <summary>How often the rate limits of these slow brokers have delayed a packet.</summary>
    public static async Task<long> CountSlowedAsync(IEnumerable<int> nodes)
    {
        long delayed = 0;
        foreach (int node in nodes)
        {
            foreach (string device in (string[])[$"qdisc show dev {Cable(node)}", $"-netns {Name(node)} qdisc show"])
            {
                string json = await Tool.RunAsync("tc", [.. $"-s -j {device}".Split(' ')]);
                delayed += JsonNode.Parse(json)!.AsArray().Sum(queue => (long?)queue!["overlimits"] ?? 0);
            }
        }

        return delayed;
    }

    /// <summary>For a moment, resets each connection on which this broker sends something.</summary>
    /// <returns>The number of rejected packets.</returns>
    public Task<long> ResetAsync(int node) => ResetAsync(node, "resets", "meta l4proto tcp");

    // The kernel takes all of it back when this program ends.
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task<long> ResetAsync(int node, string table, string match)
    {
        string[] enter = [.. Enter(node).Skip(1), "nft", "-f", "-"];
        await Tool.RunAsync("nsenter", enter, $$"""
            table inet {{table}} {
                counter rejected { }
                chain output {
                    type filter hook output priority 0;
                    {{match}} counter name rejected reject with tcp reset;
                }
            }
            """);
        await Task.Delay(ResetTime);
        Dictionary<string, long> counters = await BridgeFirewall.ReadCountersAsync($"inet {table}", [.. Enter(node)]);
        await Tool.RunAsync("nsenter", enter, $"delete table inet {table}\n");
        return counters["rejected"];
    }

    private static string Name(int node) => string.Create(CultureInfo.InvariantCulture, $"broker-{node}");

    private static string Cable(int node) => string.Create(CultureInfo.InvariantCulture, $"cable-{node}");

    private static string Address(int host) => string.Create(CultureInfo.InvariantCulture, $"{Subnet}.{host}");
}
