using System.Text;

namespace Broker.Interop.Tests.Hosts;

/// <summary>
/// Named hosts on a private switch with no route to anything else. Each host is a network namespace, and all resolve
/// names from one hosts file. The machine's own network and files are not changed.
/// </summary>
internal sealed class HostNetwork : IDisposable
{
    private const int HostsFileBytes = 4096;

    private readonly Dictionary<string, NetworkNamespace> _hosts = [];
    private readonly Dictionary<string, string> _addresses = new() { ["localhost"] = "127.0.0.1" };
    private readonly bool _isIPv6;
    private int _lastAddress;

    private HostNetwork(NetworkNamespace client, bool isIPv6) => (Client, _isIPv6) = (client, isIPv6);

    /// <summary>The host for clients and operator commands. It also holds the switch.</summary>
    public NetworkNamespace Client { get; }

    /// <summary>A temporary directory that all hosts see; deleted with the network.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("hosts-").FullName;

    public NetworkNamespace this[string name] => _hosts[name];

    private string Subnet => _isIPv6 ? "/64 nodad" : "/24";

    public static async Task<HostNetwork> CreateAsync(bool isIPv6 = false)
    {
        Requires.Namespaces();
        Requires.Programs("nsenter", "ip", "kcat", "curl");
        var network = new HostNetwork(await NetworkNamespace.CreateAsync(), isIPv6);
        try
        {
            await network.Client.ShellAsync(
                $"""
                echo 'hosts: files' >"$1/nsswitch.conf"
                mount --bind "$1/nsswitch.conf" /etc/nsswitch.conf
                mount --bind "$1/hosts" /etc/hosts
                hostname client
                ip link set lo up
                ip link add name switch address 02:00:00:00:00:01 up type bridge mcast_snooping 0
                ip address add {network.Assign("client")}{network.Subnet} dev switch
                """,
                network.Folder);
            return network;
        }
        catch
        {
            network.Dispose();
            throw;
        }
    }

    /// <summary>Adds a host. Its name does not resolve before.</summary>
    public async Task<NetworkNamespace> AddAsync(string name)
    {
        NetworkNamespace host = await NetworkNamespace.CreateAsync(Client);
        _hosts.Add(name, host);
        await Client.ShellAsync(
            "ip link add name $1 type veth peer name eth0 netns $2; ip link set dev $1 master switch up",
            $"port{_hosts.Count}",
            $"{host.ProcessId}");
        await host.ShellAsync("hostname $1; ip link set lo up; ip link set eth0 up", name);
        await ChangeAddressAsync(name);
        return host;
    }

    /// <summary>Gives a host a new IP address under the same name. Packets to the old one are lost.</summary>
    public Task ChangeAddressAsync(string name) => _hosts[name].ShellAsync(
        $"ip address flush dev eth0 scope global; ip address add {Assign(name)}{Subnet} dev eth0");

    public void Dispose()
    {
        foreach (NetworkNamespace host in _hosts.Values.Append(Client))
            host.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Makes a name resolve to a new address, and returns that.</summary>
    public string Assign(string name)
    {
        // Overwrites in place: the file is bind-mounted, and readers must never find it empty.
        _addresses[name] = (_isIPv6 ? "2001:db8::" : "192.0.2.") + ++_lastAddress;
        string lines = string.Concat(_addresses.Select(each => $"{each.Value} {each.Key}\n"));
        using FileStream file = File.OpenWrite(Path.Combine(Folder, "hosts"));
        file.Write(Encoding.ASCII.GetBytes(lines.PadRight(HostsFileBytes, '\n')));
        return _addresses[name];
    }
}
