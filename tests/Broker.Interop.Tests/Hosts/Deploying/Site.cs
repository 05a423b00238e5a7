using System.Diagnostics;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary>
/// An operator's machine and fresh hosts. Each host is a network namespace with its own /etc, /usr/local, /var/lib and
/// /run. The scripts in stand-ins replace ssh, scp, sudo and systemd, which <see cref="VirtualMachine"/> really runs.
/// </summary>
internal sealed class Site(HostNetwork network) : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    private readonly List<string> _hosts = [];

    public HostNetwork Network => network;

    /// <summary>The operator's home and working directory, with <c>dist/broker</c>.</summary>
    public string Home => Path.Combine(network.Folder, "operator");

    private string[] Variables =>
    [
        "env", "-u", "XDG_CONFIG_HOME", "-u", "BROKER_PROFILE", "-u", "BROKER_BOOTSTRAP", "-C", Home, "no_proxy=*",
        $"SITE={network.Folder}", $"HOME={Home}", $"STAND_INS={StandIns}",
        $"PATH={StandIns}:{Home}/dist:{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:/sbin",
    ];

    private static string StandIns => Path.Combine(Tree.Suite, "Hosts", "Deploying", "stand-ins");

    public static async Task<Site> CreateAsync(params string[] hosts)
    {
        Requires.That(Environment.IsPrivilegedProcess, "root, to create users in a private /etc");
        Requires.Programs("setpriv", "useradd", "jq", "openssl");
        Site site = new(await HostNetwork.CreateAsync());
        try
        {
            // The broker's user may be unable to read the checkout. A JIT build is a directory, and so stays in /srv.
            await site.Network.Client.ShellAsync(
                """
                mkdir -p "$1/dist" "$1.build"
                mount --bind "$(dirname "$2")" "$1.build"
                mount -t tmpfs -o mode=755 tmpfs /srv
                mkdir /srv/broker
                mount --bind "$1.build" /srv/broker
                umount "$1.build"
                if [ -f /srv/broker/broker.dll ]; then ln -s /srv/broker/broker "$1/dist"
                else cp "$2" "$1/dist/broker"; fi
                """,
                site.Home,
                Tree.Executable);
            foreach (string host in hosts)
                await site.AddAsync(host);
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds a host with an empty data disk, on which nothing is installed.</summary>
    public async Task AddAsync(string name)
    {
        NetworkNamespace host = await network.AddAsync(name);
        await host.ShellAsync(
            """
            mkdir -p "$1/$2"/{home,disk,layers}
            cd "$1/$2"
            echo $3 >pid
            mount -t tmpfs tmpfs layers
            for folder in /etc /usr/local /var/lib /var/log; do
                mkdir -p layers$folder/{upper,work}
                mount -t overlay overlay $folder \
                    -o "lowerdir=$folder,upperdir=$PWD/layers$folder/upper,workdir=$PWD/layers$folder/work"
            done
            mount --bind "$1/nsswitch.conf" /etc/nsswitch.conf
            mount --bind "$1/hosts" /etc/hosts
            mount -t tmpfs tmpfs /run
            rm -rf /etc/broker /etc/systemd/system/broker.service* /usr/local/bin/broker
            mkdir -p /run/systemd/system /etc/systemd/system /var/lib/broker
            mount --bind disk /var/lib/broker
            """,
            network.Folder,
            name,
            $"{host.ProcessId}");
        _hosts.Add(name);
    }

    /// <summary>Runs a script as the operator, and returns both outputs. A failure has the brokers' logs.</summary>
    public async Task<string> RunAsync(string script, string input = "")
    {
        try
        {
            string[] command = [.. network.Client.Launcher, .. Bash(script)];
            string output = await ChildProcess.RunAsync(command[0], command[1..], input, Limit);
            TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{output}");
            return output;
        }
        catch (StockClientException failure)
        {
            throw new StockClientException(failure.Message + string.Concat(_hosts.Select(host =>
                $"\n{host}:\n{string.Join('\n', LogOf(host).Split('\n').TakeLast(40))}")));
        }
    }

    /// <summary>Runs a command that must exit with this code and print each of the texts.</summary>
    public async Task<string> ExpectAsync(int code, string command, params string[] texts)
    {
        string output = await RunAsync($"code=0; {command} || code=$?; [ $code = {code} ] || exit 99");
        Assert.All(texts, text => Assert.Contains(text, output, StringComparison.Ordinal));
        return output;
    }

    /// <summary>No failure and no missing voter, without waiting. A restart does not wait for other warnings.</summary>
    public async Task ExpectServingAsync()
    {
        string health = await RunAsync("broker cluster health --profile prod || [ $? = 3 ]");
        Assert.DoesNotMatch("warning: metadata voter|peer_port_open", health);
    }

    /// <summary>Starts a script as the operator. The caller ends and disposes it.</summary>
    public Process Start(string script) => network.Client.Start(Bash(script));

    public string LogOf(string host) =>
        Path.Combine(network.Folder, host, "log") is var log && File.Exists(log) ? File.ReadAllText(log) : "";

    /// <summary>The process id of a host's broker, or 0.</summary>
    public async Task<string> ProcessOfAsync(string host) =>
        (await RunAsync($"ssh {host} systemctl show --property=MainPID broker | sed -n 's/^MainPID=//p'")).Trim();

    public async ValueTask DisposeAsync()
    {
        try
        {
            foreach (string host in _hosts)
                await RunAsync($"ssh {host} systemctl kill --signal=KILL broker");
        }
        finally
        {
            network.Dispose();
        }
    }

    private string[] Bash(string script) => [.. Variables, "bash", "-eo", "pipefail", "-c", $"exec 2>&1\n{script}"];
}
