using System.Runtime.InteropServices;

namespace Broker.Storage;

/// <summary>Selects between Linux system calls and the portable .NET file and socket APIs.</summary>
internal static class HostPlatform
{
    /// <summary>
    /// True except on Linux x64 and arm64, where <c>BROKER_PORTABLE_IO=1</c> forces it. Portable I/O is for
    /// development: it does not flush directories and may miss a failed flush, so a power loss can lose data.
    /// </summary>
    public static bool UsesPortableIo { get; } =
        !OperatingSystem.IsLinux()
        || RuntimeInformation.ProcessArchitecture is not (Architecture.X64 or Architecture.Arm64)
        || Environment.GetEnvironmentVariable("BROKER_PORTABLE_IO")?.ToLowerInvariant() is "1" or "true";
}
