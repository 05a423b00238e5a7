using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Interop.Tests.Upgrades;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>
/// The executable of the last release and this one's run in one cluster, while records are written; what
/// the older one could not read appears only when the feature level was raised.
/// </summary>
public sealed class UpgradeTests
{
    private const string Release = "1.4.0";
    private const string Topic = "upgraded";
    private const string Jobs = "jobs";
    private const int Partitions = 3;
    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(10);
    private static readonly string[] GroupReader = ["consume", Jobs, "-g", "readers"];
    private static readonly string[] QueueReader = ["queue", "consume", Jobs, "-g", "workers", "--from", "earliest"];

    [Fact]
    public async Task The_last_release_is_upgraded_with_queues_subscriptions_schemas_tiering_and_a_backup_in_use()
    {
        string old = await ExecutableOfAsync(Release);
        using var rounds = new FeatureRounds(Release, old, Topic);
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(executable: old, configure: Configure);
        var client = new ConfluentClient(cluster.Bootstrap);
        await cluster.RunAsync("topic", "create", Topic, "-p", $"{Partitions}", "-r", "3");
        await cluster.RunAsync("topic", "create", Jobs, "-p", "1", "-r", "3");
        await client.ProduceAsync(Jobs, [Job("finished")], new ProduceSettings());
        await AllReadAsync(cluster, "finished");
        await client.ProduceAsync(Jobs, [Job("waiting")], new ProduceSettings());
        var writer = new SteadyWriter(client, Topic, Partitions);
        Task writing = writer.RunAsync();
        await UseFeaturesAsync(leader: 1, oldBrokers: [1, 2, 3]);

        // Until the level is raised there is a way back.
        await RestartAsync(cluster, 1, Tree.Executable);
        await UseFeaturesAsync(leader: 1, oldBrokers: [2, 3]);
        await RestartAsync(cluster, 1, old);
        await UseFeaturesAsync(leader: 1, oldBrokers: [1, 2, 3]);
        await RestartAsync(cluster, 1, Tree.Executable);
        await AssertFinalizeIsRefusedAsync(cluster);
        await RestartAsync(cluster, 2, Tree.Executable);
        await cluster.Broker(1).KillAsync();
        await StartAsync(cluster, 1, Tree.Executable);
        await AssertFinalizeIsRefusedAsync(cluster);
        await UseFeaturesAsync(leader: 3, oldBrokers: [3]);
        await RestartAsync(cluster, 3, Tree.Executable);

        await FinalizeAsync(cluster);
        await cluster.RunAsync("cluster", "reassign", $"{Topic}/0", "-r", "3,2,1");
        writer.End();
        await writing;
        await writer.FindAllAsync();
        await AllReadAsync(cluster, "waiting");
        await UseFeaturesAsync(leader: 3, oldBrokers: []);
        await Verdict.IsCleanAsync(cluster, Partitions);
        await rounds.RestoreAsync(Configure, copy => writer.FindAllAsync(new ConfluentClient(copy.Bootstrap)));

        Task UseFeaturesAsync(int leader, int[] oldBrokers) => rounds.RunAsync(cluster, leader, oldBrokers);

        void Configure(JsonObject configuration)
        {
            configuration["offsets.topic.num.partitions"] = 2;
            rounds.Configure(configuration);
        }
    }

    internal static async Task<string> ExecutableOfAsync(string release)
    {
        string script = Path.Combine(Tree.Scripts, "previous-release");
        string tree = (await ChildProcess.RunAsync(script, [release], "", BuildLimit)).Trim();
        return Path.Combine(tree, "src", "Broker.Cli", "bin", "Release", "net10.0", "broker");
    }

    private static ClientRecord Job(string value) =>
        new(0, null, value, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "");

    private static async Task AllReadAsync(ProcessCluster cluster, string expected)
    {
        string[][] readers = [GroupReader, QueueReader];
        string[] printed = await Task.WhenAll(readers.Select(reader => cluster.RunAsync([.. reader, "-n", "1"])));
        Assert.All(printed, each => Assert.Equal(expected, each.Trim()));
    }

    private static async Task RestartAsync(ProcessCluster cluster, int id, string executable)
    {
        await cluster.Broker(id).StopAsync();
        await StartAsync(cluster, id, executable);
    }

    private static async Task StartAsync(ProcessCluster cluster, int id, string executable)
    {
        cluster.Broker(id).Start(executable);
        await cluster.WaitUntilReadyAsync();
        await cluster.RunAsync("cluster", "health", "--watch");
    }

    private static async Task AssertFinalizeIsRefusedAsync(ProcessCluster cluster)
    {
        var refusal = await Assert.ThrowsAsync<StockClientException>(() => cluster.RunAsync("cluster", "finalize"));
        Assert.Contains("broker 3 supports feature levels", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task FinalizeAsync(ProcessCluster cluster)
    {
        (_, int?[] newest) = await FeaturesAsync(cluster);
        int? expected = Assert.Single(newest.Distinct());
        for (int i = 0; i < 2; i++)
            await cluster.RunAsync("cluster", "finalize");
        Assert.Equal(expected, (await FeaturesAsync(cluster)).Level);
    }

    private static async Task<(int? Level, int?[] Newest)> FeaturesAsync(ProcessCluster cluster)
    {
        JsonNode features = JsonNode.Parse(await cluster.RunAsync("cluster", "features", "--format", "json"))!;
        JsonArray brokers = features["brokers"]!.AsArray();
        Assert.Equal(3, brokers.Count);
        return ((int?)features["level"], [.. brokers.Select(broker => (int?)broker!["newest"])]);
    }
}
