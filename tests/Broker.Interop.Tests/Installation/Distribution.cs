using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>The output of scripts/package, built once unless BROKER_DIST names it.</summary>
internal static class Distribution
{
    public static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(60);
    public static readonly string PackageVersion = typeof(Distribution).Assembly.GetName().Version!.ToString(3);

    public static readonly Lazy<Task<string>> Dist = new(async () =>
    {
        if (Environment.GetEnvironmentVariable("BROKER_DIST") is { Length: > 0 } built)
            return built;
        string output = Path.Combine(Tree.Root, ".build", "dist");
        await ChildProcess.RunAsync(Path.Combine(Tree.Scripts, "package"), ["--output", output], "", BuildLimit);
        return output;
    });

    /// <summary>The container image in BROKER_DIST, or else one with the executable under test.</summary>
    public static readonly Lazy<Task<string>> Image = new(async () =>
    {
        if (Environment.GetEnvironmentVariable("BROKER_DIST") is { Length: > 0 } built)
            return Assert.Single(Directory.GetFiles(built, $"broker-{PackageVersion}-*.oci.tar"));

        DirectoryInfo folder = Directory.CreateTempSubdirectory("image-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        string archive = Path.Combine(folder.FullName, "broker.tar");
        await ChildProcess.RunAsync($"{Tree.Scripts}/lib/package/image.sh", [Tree.Executable, archive], "", BuildLimit);
        return archive;
    });
}
