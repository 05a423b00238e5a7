using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Starting;

/// <summary>
/// A broker that was part of one cluster is started with the voters of another: that one keeps it out, and both say
/// which of the two has what, and what to do.
/// </summary>
public sealed class ForeignDirectoryTests(SharedCluster cluster) : IDisposable
{
    private const int Id = 9;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private readonly string _folder = Directory.CreateTempSubdirectory("foreign-").FullName;
    private readonly string[] _addresses = [.. FreePorts.Take(2).Select(port => $"127.0.0.1:{port}")];

    [Fact]
    public async Task A_data_directory_of_another_cluster_is_kept_out_by_name()
    {
        using BrokerProcess broker = Configured([$"{Id}@{_addresses[1]}"]);
        broker.Start();
        await SaysAsync(broker, "is ready");
        await broker.StopAsync();

        string config = Path.ChangeExtension(cluster.Running.DataOf(1), ".json");
        JsonNode theirs = JsonNode.Parse(await File.ReadAllTextAsync(config, TestContext.Current.CancellationToken))!;
        using BrokerProcess moved = Configured([.. theirs["metadata.voters"]!.AsArray().Select(each => (string)each!)]);
        moved.MayExit = true;
        moved.Start();
        await SaysAsync(moved, "needs another data.dir");
        await moved.StopAsync();

        string listed = await cluster.Running.RunAsync("cluster", "status", "--format", "json");
        Assert.DoesNotContain(JsonNode.Parse(listed)!["brokers"]!.AsArray(), each => (int)each!["id"]! == Id);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private BrokerProcess Configured(string[] voters)
    {
        var configuration = new JsonObject
        {
            ["broker.id"] = Id,
            ["data.dir"] = Path.Combine(_folder, "data"),
            ["listeners"] = new JsonObject { ["client"] = Listening(_addresses[0]) },
            ["peer"] = Listening(_addresses[1]),
            ["http.bind"] = "",
            ["metadata.voters"] = new JsonArray([.. voters.Select(voter => (JsonNode)voter)]),
        };
        string path = Path.Combine(_folder, "broker.json");
        File.WriteAllText(path, configuration.ToJsonString());
        return new BrokerProcess(Id, path, _addresses[0], "");
    }

    private static JsonObject Listening(string address) => new() { ["bind"] = address, ["advertised"] = address };

    private static Task SaysAsync(BrokerProcess broker, string what) => Deadline.UntilAsync(
        $"broker {Id} to say: {what}",
        Limit,
        () => Task.FromResult(broker.Printed.Contains(what, StringComparison.Ordinal)));
}
