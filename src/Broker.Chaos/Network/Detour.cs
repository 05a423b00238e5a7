using Broker.Chaos.Clusters;

namespace Broker.Chaos.Network;

/// <summary>
/// The way that packets between brokers take while something is done to them: away from the bridge to this program,
/// and from here back to the bridge. Kernels have netem for that, but not every one.
/// </summary>
internal sealed class Detour
{
    private const string Device = "detour";

    private readonly SemaphoreSlim _gate = new(1);
    private readonly SortedDictionary<string, Disturbance> _wanted = [];
    private readonly Relay _relay = new(new TapDevice(Device));
    private readonly Func<int, string> _addressOf;

    private Detour(Func<int, string> addressOf) => _addressOf = addressOf;

    /// <param name="bridge">What all are connected to.</param>
    /// <param name="cables">Over which the brokers' packets come to it.</param>
    /// <param name="addressOf">The address of a broker.</param>
    /// <param name="self">This program's address: what brokers send there stays on its way.</param>
    public static async Task<Detour> CreateAsync(
        string bridge, IEnumerable<string> cables, Func<int, string> addressOf, string self)
    {
        Detour detour = new(addressOf);

        // The bridge takes packets from there, and by itself sends none there.
        await Tool.RunAsync("ip", ["-batch", "-"], $"""
            link set {Device} master {bridge} up
            link set {Device} type bridge_slave learning off flood off mcast_flood off bcast_flood off

            """);
        await Tool.RunAsync("nft", ["-f", "-"], $$"""
            table netdev chaos {
                set disturbed { type ipv4_addr; }
                chain cables {
                    type filter hook ingress devices = { {{string.Join(", ", cables)}} } priority 0;
                    ip saddr @disturbed ip daddr != {{self}} fwd to "{{Device}}"
                    ip daddr @disturbed fwd to "{{Device}}"
                }
            }
            """);
        return detour;
    }

    /// <summary>What has become of all packets that came this way.</summary>
    public PacketCounts Counts => _relay.Counts;

    /// <summary>From now on this is done by that name; nothing, where it concerns nobody.</summary>
    public async Task SetAsync(string name, Disturbance disturbance)
    {
        await _gate.WaitAsync();
        try
        {
            _wanted[name] = disturbance;
            _relay.Set([.. _wanted.Values]);
            string[] disturbed = [.. _wanted.Values.SelectMany(each => each.Nodes).Distinct().Select(_addressOf)];
            string added = disturbed.Length == 0
                ? "" : $"add element netdev chaos disturbed {{ {string.Join(", ", disturbed)} }}\n";
            await Tool.RunAsync("nft", ["-f", "-"], $"flush set netdev chaos disturbed\n{added}");
        }
        finally
        {
            _gate.Release();
        }
    }
}
