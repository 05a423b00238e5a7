namespace Broker.Chaos.Network;

/// <summary>
/// Whether this program has namespaces of its own for processes, mounts and networks. scripts/chaos makes them, and
/// says so; what is made in them is gone with this program, whatever ends it.
/// </summary>
internal static class Sandbox
{
    public const string Missing =
        "scripts/chaos cannot create namespaces on this machine (run as root, or enable user namespaces)";

    public static bool IsThere { get; } = Environment.GetEnvironmentVariable("CHAOS_SANDBOX") == "1";
}
