using System.Reflection;
using System.Runtime;
using System.Runtime.InteropServices;

namespace Broker.Server.Configuration;

/// <summary>The version in Directory.Build.props. It is only reported: feature levels decide compatibility.</summary>
internal static class ProductVersion
{
    /// <summary>
    /// The number, followed by <c>+COMMIT</c> if it was built from a clone. Outside packages, only the executable's
    /// assembly names the commit.
    /// </summary>
    public static string Build { get; } =
        (Assembly.GetEntryAssembly() is { } entry && entry.GetName().Name == "broker"
            ? entry
            : typeof(ProductVersion).Assembly)
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    public static string Number { get; } = Build.Split('+')[0];

    /// <summary>Lines for a bug report: the build, and what it runs on.</summary>
    public static string Description =>
        $"version: {Build}\nruntime: {RuntimeInformation.FrameworkDescription}, "
        + $"{(IsJit ? "JIT" : "Native AOT")}\nhost: {RuntimeInformation.OSDescription}, "
        + $"{RuntimeInformation.ProcessArchitecture}, {Environment.ProcessorCount} CPUs\n";

    private static bool IsJit => JitInfo.GetCompiledMethodCount() > 0;
}
