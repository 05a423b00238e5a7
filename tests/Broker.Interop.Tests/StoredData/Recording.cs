using System.Text;
using System.Text.Json;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.StoredData;

/// <summary>How a recorded cluster ended. The broker that is not named here had a controlled shutdown.</summary>
/// <param name="Leader">The metadata leader. It was killed, and only its log has the uncommitted tail.</param>
/// <param name="Follower">The other broker that was killed.</param>
/// <param name="BackupPoint">A point with all the contents, or null for a release without backups.</param>
internal sealed record Ending(int Leader, int Follower, long? BackupPoint);

/// <summary>
/// The files that one release wrote, in a temporary folder: three data directories, an object store, and the files of
/// its command line. The repository has them as <c>RELEASE.tar.gz</c>, and their contents as <c>RELEASE.txt</c>.
/// </summary>
internal sealed class Recording(string release) : IDisposable
{
    private static readonly string Archives = Path.Combine(Tree.Suite, "StoredData", "Releases");

    public static IEnumerable<string> Releases =>
        Directory.GetFiles(Archives, "*.txt").Select(file => Path.GetFileNameWithoutExtension(file));

    public string Folder { get; } = Directory.CreateTempSubdirectory("stored-").FullName;

    public int Level => LevelOf(release);

    /// <summary>The <see cref="Inventory"/> that the release itself served.</summary>
    public string[] Contents => File.ReadAllLines(Path.Combine(Archives, $"{release}.txt"));

    public Ending Ending => JsonSerializer.Deserialize<Ending>(File.ReadAllText(PathOf("ending.json")))!;

    private string Archive => Path.Combine(Archives, $"{release}.tar.gz");

    /// <summary>The newest feature level that the release has and the workload uses.</summary>
    public static int LevelOf(string release) => release switch
    {
        "0.1.0-level6" => 6,
        "0.1.0-level8" => 8,
        "1.0.0" => 9,
        "1.1.0" => 10,
        "1.2.0" => 11,
        "1.3.0" => 12,
        _ => 13,
    };

    public static async Task<Recording> UnpackAsync(string release)
    {
        var recording = new Recording(release);
        await ChildProcess.RunAsync("tar", ["-xzf", recording.Archive, "--no-same-owner", "-C", recording.Folder]);
        return recording;
    }

    public string PathOf(string name) => Path.Combine(Folder, name);

    public string DataOf(int broker) => PathOf($"broker-{broker}");

    /// <summary>Runs a command in the folder, which is also its home, so that it stores only relative paths.</summary>
    public Task<string> RunAsync(string executable, params string[] arguments) => ChildProcess.RunAsync(
        "env", ["-C", Folder, $"HOME={Folder}", "XDG_CONFIG_HOME=", executable, .. arguments]);

    /// <summary>Takes the data directories of a stopped cluster, and writes the two files of the repository.</summary>
    public async Task PackAsync(ProcessCluster cluster, Ending ending, IEnumerable<string> contents)
    {
        foreach (BrokerProcess broker in cluster.Brokers)
            Directory.Move(cluster.DataOf(broker.Id), DataOf(broker.Id));
        await File.WriteAllTextAsync(PathOf("ending.json"), JsonSerializer.Serialize(ending));
        string[] local = [Folder, Path.GetDirectoryName(cluster.DataOf(1))!, Tree.Root, Environment.MachineName];
        Assert.Empty(
            from file in Directory.GetFiles(Folder, "*", SearchOption.AllDirectories)
            let bytes = File.ReadAllBytes(file)
            from text in local
            where text.Length > 4 && bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0
            select $"{Path.GetRelativePath(Folder, file)} names {text}");

        string[] anonymous = ["--owner=0", "--group=0", "--numeric-owner"];
        await ChildProcess.RunAsync("tar", ["-czSf", Archive, "--sort=name", .. anonymous, "-C", Folder, "."]);
        await File.WriteAllLinesAsync(Path.Combine(Archives, $"{release}.txt"), contents);
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
