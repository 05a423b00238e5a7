using Broker.Workflows.Deployment;
using Broker.Workflows.Deployment.Preparing;

namespace Broker.Cli.Tests.Deployment;

/// <summary>A cluster's directory in a temporary folder.</summary>
internal sealed class PreparedCluster : IDisposable
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("deploy-").FullName;

    public string Path => $"{Folder}/prod";

    public static ClusterChange Hosts(params string[] hosts) => new([.. hosts.Select(HostNames.Parse)]);

    /// <summary>Replaces text in a file.</summary>
    public static void Edit(string file, string old, string next)
    {
        string text = File.ReadAllText(file);
        Xunit.Assert.Contains(old, text, StringComparison.Ordinal);
        File.WriteAllText(file, text.Replace(old, next, StringComparison.Ordinal));
    }

    public ClusterDirectory Apply(ClusterChange change)
    {
        ClusterDirectory cluster = new(Path);
        AdminProfile profile = new("prod", cluster, Folder);
        cluster.Apply(change);
        profile.Write();
        return cluster;
    }

    public SettingsJson SettingsOf(string host) =>
        SettingsJson.Parse(host, File.ReadAllBytes($"{Path}/{host}/broker.json"));

    /// <summary>The name and content of every file.</summary>
    public string[] Snapshot() =>
    [
        .. Directory.GetFiles(Folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(file => $"{file}: {File.ReadAllText(file)}"),
    ];

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
