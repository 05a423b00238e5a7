using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Drills;
using Xunit;

namespace Broker.Chaos.Tests.Clusters;

public sealed class SitePairTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("site-pair-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Broker_ids_differ_between_the_sites_as_older_clients_need()
    {
        await using LoopbackNetwork network = new();
        await using NodeCluster cluster = new(_folder, 4, network, ["broker"], sites: 2);
        SitePair sites = new(cluster, _folder) { OnLoss = _ => { } };

        Assert.Equal(
            [
                .. Enumerable.Range(1, 4).Select(id => $"{id} at a, false; brokers 1,2,3,4; voters 1,2,3"),
                .. Enumerable.Range(5, 4).Select(id => $"{id} at b, true; brokers 5,6,7,8; voters 5,6,7"),
            ],
            cluster.All.Select(node => Describe(JsonNode.Parse(File.ReadAllText(node.ConfigurationFile))!)));
        Assert.Equal(("a", 2), (sites.ActiveName, cluster[2].Id));

        // A scenario's target names the same position at whichever site is active.
        cluster.Nodes = [.. cluster.All.Skip(4)];
        Assert.Equal(("b", 6, 6), (sites.ActiveName, cluster[2].Id, cluster[6].Id));

        static string Describe(JsonNode settings) =>
            $"{settings["broker.id"]} at {settings["site.name"]}, {settings["site.standby"]}; "
            + $"brokers {settings["site.brokers"]}; voters "
            + string.Join(',', settings["metadata.voters"]!.AsArray().Select(voter => $"{voter}".Split('@')[0]));
    }
}
