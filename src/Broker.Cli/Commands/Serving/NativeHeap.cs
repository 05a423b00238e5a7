using System.Runtime.InteropServices;

namespace Broker.Cli.Commands.Serving;

/// <summary>
/// glibc's allocator, which holds the state of TLS connections. It creates up to eight arenas per core, and each stays
/// at its peak size, so resident memory rises as bursts of connections reach one arena after another. Other C libraries
/// lack these functions, or ignore the call.
/// </summary>
internal static class NativeHeap
{
    private const int MaxArenasOption = -8; // M_ARENA_MAX

    private static readonly TrimFunction? ReleaseFreePages = Find<TrimFunction>("malloc_trim");

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int TrimFunction(nint padding);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int OptionFunction(int option, int value);

    /// <summary>Takes effect only while the process has few threads. Existing arenas remain.</summary>
    public static void LimitArenas()
    {
        if (MaxArenas(Environment.GetEnvironmentVariable, Environment.ProcessorCount) is { } arenas)
            _ = Find<OptionFunction>("mallopt")?.Invoke(MaxArenasOption, arenas);
    }

    /// <summary>One per core, or null if the user has set a limit.</summary>
    public static int? MaxArenas(Func<string, string?> variable, int cores) =>
        variable("MALLOC_ARENA_MAX") is { Length: > 0 }
        || variable("GLIBC_TUNABLES")?.Contains("glibc.malloc.arena_max", StringComparison.Ordinal) == true
            ? null
            : cores;

    /// <summary>Returns free pages to the operating system. It locks one arena at a time.</summary>
    public static void Trim() => _ = ReleaseFreePages?.Invoke(0);

    private static T? Find<T>(string name)
        where T : Delegate =>
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), name, out nint at)
            ? Marshal.GetDelegateForFunctionPointer<T>(at)
            : null;
}
