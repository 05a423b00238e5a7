using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Harness;

/// <summary>The source tree that this program was built in.</summary>
internal static class Tree
{
    public static string Root { get; } = FindRoot();

    public static string Broker { get; } = Environment.GetEnvironmentVariable("BROKER_EXECUTABLE")
        ?? Path.Combine(Root, "src", "Broker.Cli", "bin", "Release", "net10.0", "broker");

    public static string NewReportFolder(string workload) => Path.Combine(
        Root,
        ".build",
        "chaos",
        string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:yyyyMMdd-HHmmss}-{workload}"));

    private static string FindRoot()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Broker.sln")))
            {
                return at.FullName;
            }
        }

        throw new ClusterException($"no Broker.sln above {AppContext.BaseDirectory}");
    }
}
