using Broker.Chaos.Clusters;

namespace Broker.Chaos.Network;

/// <summary>
/// Private process, mount and network namespaces for a run. The kernel removes everything in them when their first
/// process exits, however it exits.
/// </summary>
internal static class Sandbox
{
    public const string Missing =
        "namespaces cannot be created on this machine (run as root, or enable user namespaces)";

    private const string Variable = "CHAOS_SANDBOX";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(5);

    private static readonly string[] Arguments =
    [
        .. Environment.IsPrivilegedProcess ? [] : (string[])["--user", "--map-root-user"],
        "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
    ];

    /// <summary>The process id is checked too, so that an inherited variable cannot expose the host's mounts.</summary>
    public static bool IsThere { get; } =
        Environment.GetEnvironmentVariable(Variable) == "1" && Environment.ProcessId == 1;

    public static async Task<bool> CanCreateAsync() =>
        Tool.Exists("unshare") && (await Tool.TryAsync("unshare", [.. Arguments, "true"])).Code == 0;

    /// <summary>Runs a command in a new sandbox and returns its exit code. Cancellation sends it SIGTERM.</summary>
    public static async Task<int> RunAsync(IEnumerable<string> command, CancellationToken token)
    {
        using LaunchedProcess child = new(
            ["unshare", .. Arguments, .. command], logFile: null, [new(Variable, "1"), new("PATH", Tool.SystemPath)]);
        await Task.WhenAny(child.Exited, Task.Delay(Timeout.Infinite, token));
        await child.StopAsync(StopTimeout);
        return await child.Exited;
    }

    /// <summary>Brings up the loopback of the sandbox, if this process is in one.</summary>
    public static async Task EnableLoopbackAsync()
    {
        // Without an address besides 127.0.0.1, getaddrinfo resolves nothing for librdkafka, not even that address.
        if (IsThere)
            await Tool.RunAsync("ip", ["-batch", "-"], "link set lo up\naddress replace 127.0.0.2/8 dev lo\n");
    }
}
