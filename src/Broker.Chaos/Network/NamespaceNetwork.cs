using System.Globalization;
using System.Text;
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

        await Tool.RunAsync("nft", ["-f", "-"], """
            table bridge chaos {
                set cut { type ipv4_addr . ipv4_addr; }
                set lossy { type ipv4_addr; }
                chain forward {
                    type filter hook forward priority 0;
                    ip saddr . ip daddr @cut drop;
                    ip saddr @lossy numgen random mod 100 < 15 drop;
                    ip daddr @lossy numgen random mod 100 < 15 drop;
                }
            }
            """);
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

    public async Task CutAsync(IReadOnlyCollection<Link> links)
    {
        // One transaction: no moment without the cuts that stay.
        StringBuilder commands = new("flush set bridge chaos cut\n");
        if (links.Count > 0)
        {
            IEnumerable<string> pairs = links.Select(link => $"{Address(link.From)} . {Address(link.To)}");
            commands.Append(
                CultureInfo.InvariantCulture, $"add element bridge chaos cut {{ {string.Join(", ", pairs)} }}\n");
        }

        await Tool.RunAsync("nft", ["-f", "-"], commands.ToString());
    }

    /// <summary>Of what these brokers and others send each other, every seventh packet or so is lost.</summary>
    public Task LoseAsync(IReadOnlyCollection<int> nodes) => Tool.RunAsync(
        "nft",
        ["-f", "-"],
        nodes.Count == 0
            ? "flush set bridge chaos lossy\n"
            : $"add element bridge chaos lossy {{ {string.Join(", ", nodes.Select(Address))} }}\n");

    /// <summary>Before anything is disturbed.</summary>
    public async Task PrepareDetourAsync() => _detour ??= await Detour.CreateAsync(
        Bridge, Enumerable.Range(1, _nodes).Select(Cable), Address, Address(Self));

    /// <summary>What has become of all packets that were disturbed.</summary>
    public PacketCounts Disturbed => _detour!.Counts;

    /// <summary>From now on this is done to packets between brokers by that name.</summary>
    public Task DisturbAsync(string name, Disturbance disturbance) => _detour!.SetAsync(name, disturbance);

    /// <summary>What these brokers send and get, clients' traffic too, takes as long as over a slow line.</summary>
    public async Task SlowAsync(IReadOnlyCollection<int> nodes, bool isSlow)
    {
        const string line = "tbf rate 4mbit burst 16kbit latency 500ms";
        string verb = isSlow ? "add" : "del";
        foreach (int node in nodes)
        {
            string how = isSlow ? line : "";
            await Tool.RunAsync("tc", [.. $"qdisc {verb} dev {Cable(node)} root {how}".Split(' ', Tidy)]);
            await Tool.RunAsync("tc", [.. $"-netns {Name(node)} qdisc {verb} dev eth0 root {how}".Split(' ', Tidy)]);
        }
    }

    /// <summary>
    /// Whoever has a connection to this broker finds it reset as soon as one of the two says something.
    /// </summary>
    public async Task ResetAsync(int node)
    {
        string[] enter = [.. Enter(node).Skip(1), "nft", "-f", "-"];
        await Tool.RunAsync("nsenter", enter, """
            table inet resets {
                chain output {
                    type filter hook output priority 0;
                    meta l4proto tcp reject with tcp reset;
                }
            }
            """);
        await Task.Delay(ResetTime);
        await Tool.RunAsync("nsenter", enter, "delete table inet resets\n");
    }

    // The kernel takes all of it back when this program ends.
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static string Name(int node) => string.Create(CultureInfo.InvariantCulture, $"broker-{node}");

    private static string Cable(int node) => string.Create(CultureInfo.InvariantCulture, $"cable-{node}");

    private static string Address(int host) => string.Create(CultureInfo.InvariantCulture, $"{Subnet}.{host}");
}
