using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Broker.Metadata;
using Broker.Model;
using Broker.Server;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Cli.Tests.Commands.Serving;

/// <summary>The procedures of docs/operate/runbooks.md, through the executable.</summary>
public sealed class RunbookTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Recover_prints_the_plan_and_acts_only_with_the_flag()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster.CreateTopicAsync("orders", 3, Token);
        await cluster[1].StopAsync();
        string root = cluster[1].Options.DataDirectory;
        File.WriteAllText(root + ".json", $$"""
            {
              "broker.id": 1, "data.dir": "{{root}}", "listeners.client.bind": "{{cluster[1].Address}}",
              "peer.bind": "{{cluster[1].Options.PeerBind}}", "metadata.voters": ["1@{{cluster[1].Options.PeerBind}}"]
            }
            """);
        string[] command = ["recover", "--config", root + ".json", "--survivors"];

        Assert.Equal(2, (await cli.RunAsync([.. command, "1;2"])).Code);
        string plan = (await cli.RunAsync([.. command, "1"])).Success();
        Assert.Matches("orders +1 +1 +keep the surviving log +0-2", plan);
        JsonNode json = (await cli.RunAsync([.. command, "1", "--format=json"])).Json();
        Assert.Equal(
            """{"topic":"orders","partition":2,"replicas":[1],"surviving":[1],"source":"survivor"}""",
            json["partitions"]!.AsArray().Last(each => $"{each!["topic"]}" == "orders")!.ToJsonString());
        Assert.Equal(("[1]", "[]"), (json["survivors"]!.ToJsonString(), json["lost"]!.ToJsonString()));
        Assert.Equal((1, false), ((int)json["broker"]!, (bool)json["accepted"]!));
        Assert.Contains($"new cluster id:  {json["newCluster"]}\n", plan);
        Assert.Contains($"up to entry {json["metadataIndex"]}\n", plan);
        Assert.Contains($"\n{json["warnings"]![0]}\n", plan);
        (await cli.RunAsync([.. command, "1", "--accept-data-loss", "--dry-run"])).Success();
        CliResult changed = await cli.RunAsync([.. command, "1", "--accept-data-loss", "--plan-hash=0"]);
        Assert.Equal(1, changed.Code);
        Assert.Contains($"now has the hash {json["planHash"]}", changed.Error);
        Assert.Contains("No running broker", (await cli.RunAsync([.. command[..^1], "--cancel"])).Success());
        Assert.False(Directory.Exists(Path.Combine(root, "recovery")));
        Assert.Contains("Broker 1 is frozen", (await cli.RunAsync([.. command[..^1], "--freeze"])).Success());
        Assert.Contains("Resumed brokers: 1", (await cli.RunAsync([.. command[..^1], "--cancel"])).Success());

        CliResult accepted = await cli.RunAsync(
            [.. command, "1", "--accept-data-loss", $"--plan-hash={json["planHash"]}", "--format=json"]);
        Assert.True((bool)accepted.Json()["accepted"]!);
        Assert.Contains("Start broker 1", accepted.Error);
        await cluster[1].RestartAsync(Token);
        Assert.Contains($"new cluster id:  {cluster[1].Node.Cluster!.Image.ClusterId}", plan);
    }

    [Fact]
    public async Task Health_reports_a_metadata_mismatch_until_its_remedy_is_applied()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        TestBroker broker = cluster[((await cluster.WaitForMetadataLeaderAsync(Token)).Id % 3) + 1];
        string directory = Path.Combine(broker.Options.DataDirectory, "metadata");
        await broker.KillAsync();
        AlterMetadata(directory, broker.Options.Id);
        await broker.RestartAsync(Token);

        await UntilHealthAsync(cluster, 1, $"metadata mismatch: broker {broker.Id} ");

        await broker.StopAsync();
        Directory.Delete(directory, recursive: true);
        await broker.RestartAsync(Token);
        await UntilHealthAsync(cluster, 0, "healthy");
    }

    private static void AlterMetadata(string directory, BrokerId broker)
    {
        IMetadataStore store =
            BrokerEnvironment.Real(TimeProvider.System, new Random(1), NullLoggerFactory.Instance).MetadataStore!;
        StoredMetadata stored = store.Read(directory);

        // A later record must not overwrite the change, as a broker's block of producer ids would the next id.
        ImmutableSortedDictionary<string, string> configs =
            stored.Image.ConfigsOf(broker).Add("consumer.session.timeout.ms", "50000");
        ClusterImage altered = stored.Image with { GroupConfigs = stored.Image.GroupConfigs.Add("unused", configs) };
        store.Replace(directory, broker, altered.Brokers[broker].Incarnation, stored with { Image = altered });
    }

    private async Task UntilHealthAsync(TestCluster cluster, int code, string text)
    {
        using var timeout = new CancellationTokenSource(cluster.Options.Timeout);
        while (await cli.RunAsync("cluster", "health", "-b", cluster.BootstrapServers) is var health
            && (health.Code != code || !health.Output.Contains(text, StringComparison.Ordinal)))
        {
            Assert.False(timeout.IsCancellationRequested, health.ToString());
        }
    }
}
