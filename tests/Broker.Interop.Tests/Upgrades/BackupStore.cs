using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>The directory store of an upgraded cluster, with its tiered records and its continuous backup.</summary>
internal sealed class BackupStore : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("upgrade-store-").FullName;

    /// <summary>For each round, a point that includes it. The old release wrote the first.</summary>
    private readonly List<long> _points = [];

    public void Configure(JsonObject settings)
    {
        settings["remote.storage.url"] = new Uri(_folder).AbsoluteUri;
        settings["backup.interval.ms"] = 1000;
        settings["backup.retained.points"] = 100_000;
    }

    /// <summary>Waits for a point that includes everything that has been acknowledged so far.</summary>
    public static async Task<long> WaitForPointAsync(string folder)
    {
        // The next point may have been cut already.
        long point = LatestPoint(folder) + 2;
        await Deadline.UntilAsync(
            $"backup point {point}", Round.Limit, () => Task.FromResult(LatestPoint(folder) >= point));
        return point;
    }

    public async Task WaitForPointAsync() => _points.Add(await WaitForPointAsync(_folder));

    /// <summary>Restores the latest point into a cluster that has never run, and starts it.</summary>
    public async Task RestoreAsync(ProcessCluster cluster)
    {
        JsonNode oldest = await RunAsync(cluster, 1, "backup", "verify", "--point", $"{_points[0]}");
        Assert.True((bool)oldest["isIntact"]! && (long)oldest["bytes"]! > 0, $"{oldest}");

        JsonNode[] results = await Task.WhenAll(
            cluster.Brokers.Select(broker => RunAsync(cluster, broker.Id, "restore", "--yes", "--force")));
        foreach (JsonNode point in results.Select(result => result["point"]!))
        {
            Assert.Equal((string?)oldest["point"]!["cluster"], (string?)point["cluster"]);
            Assert.InRange((long)point["number"]!, _points[^1], long.MaxValue);
        }

        foreach (BrokerProcess broker in cluster.Brokers)
            broker.Start();
        await cluster.WaitUntilReadyAsync();
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task<JsonNode> RunAsync(ProcessCluster cluster, int id, params string[] command) =>
        JsonNode.Parse(await ChildProcess.RunAsync(
            Tree.Executable, [.. command, "--config", $"{cluster.DataOf(id)}.json", "--format", "json"]))!;

    // Polling with `broker backup list` would start a process each time.
    private static long LatestPoint(string folder)
    {
        string points = Path.Combine(folder, "backup", "points");
        string[] files = Directory.Exists(points) ? Directory.GetFiles(points) : [];
        return files.Select(file => long.TryParse(Path.GetFileName(file), out long number) ? number : 0)
            .DefaultIfEmpty().Max();
    }
}
