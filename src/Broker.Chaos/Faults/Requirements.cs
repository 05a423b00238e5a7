using Broker.Chaos.Clusters;
using Broker.Chaos.Faults.Processes;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults;

/// <summary>Checks, before a run starts, that this machine can inject its faults.</summary>
internal static class Requirements
{
    public const string Namespaces = "namespaces";
    public const string Proxy = "proxy";

    private const string Tun = "/dev/net/tun";

    public static Needs Of(IEnumerable<string> faults) =>
        faults.Aggregate(Needs.None, (all, name) => all | FaultCatalogue.Make(name).Needs);

    /// <exception cref="ClusterException">Lists everything that is missing.</exception>
    public static async Task CheckAsync(IReadOnlyCollection<string> faults, string network)
    {
        LaunchedProcess.CheckSupported("starting local brokers");
        Needs all = Of(faults);
        bool hasSandbox = Sandbox.IsThere
            || ((network == Namespaces || all.HasFlag(Needs.Root)) && await Sandbox.CanCreateAsync());
        List<string> problems = [];
        foreach (string name in faults)
        {
            string[] missing = [.. Missing(FaultCatalogue.Make(name).Needs, network, hasSandbox)];
            if (missing.Length > 0)
                problems.Add($"'{name}' needs {string.Join(", and ", missing)}");
        }

        if (problems.Count == 0 && network == Namespaces)
        {
            problems.AddRange(
                Missing(Needs.Namespaces, network, hasSandbox).Select(each => $"this network needs {each}"));
        }

        if (problems.Count > 0)
            throw new ClusterException($"cannot inject the faults:\n  {string.Join("\n  ", problems)}");
    }

    private static IEnumerable<string> Missing(Needs needs, string network, bool hasSandbox)
    {
        if (needs.HasFlag(Needs.Namespaces) && network != Namespaces)
            yield return "--network namespaces";
        if (needs.HasFlag(Needs.Namespaces) && network == Namespaces && !hasSandbox)
            yield return "network namespaces: run as root, or enable unprivileged user namespaces";
        if (needs.HasFlag(Needs.Namespaces) && !AreInstalled("ip", "tc", "nft", "nsenter"))
            yield return "ip, tc, nft and nsenter: install iproute2, nftables and util-linux";
        if (needs.HasFlag(Needs.TapDevice) && network == Namespaces && !CanOpenTun())
            yield return $"read and write access to {Tun}";
        if (needs.HasFlag(Needs.Root) && !(Environment.IsPrivilegedProcess && hasSandbox))
            yield return "root with the right to mount loop devices";
        if (needs.HasFlag(Needs.Root) && !AreInstalled("mkfs.ext4", "losetup", "ip"))
            yield return "mkfs.ext4, losetup and ip: install e2fsprogs, mount and iproute2";
        if (needs.HasFlag(Needs.Compiler) && !Tool.Exists("gcc"))
            yield return "a C compiler: install gcc and libc6-dev";
        if (needs.HasFlag(Needs.FakeTime) && Clock.Library is null)
            yield return "libfaketime: install the package of that name";
    }

    private static bool AreInstalled(params string[] programs) =>
        programs.All(program => Tool.Exists(program, Tool.SystemPath));

    public static bool CanOpenTun()
    {
        try
        {
            File.OpenHandle(Tun, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
            return true;
        }
        catch (Exception denied) when (denied is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
