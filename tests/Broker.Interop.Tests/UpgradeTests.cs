using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Broker.Interop.Tests.Upgrades;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>
/// The executable of each earlier release and this one's run in one cluster, while records are written; what
/// the older one could not read appears only when the feature level was raised.
/// </summary>
public sealed class UpgradeTests
{
    private const string Topic = "upgraded";
    private const string Jobs = "jobs";
    private const int QueueLevel = 8;
    private const int Partitions = 3;
    private const int OldestLevel = 1;
    private const string FoundingLevel = "metadata.founding.level";
    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(10);
    private static readonly string[] GroupReader = ["consume", Jobs, "-g", "readers"];
    private static readonly string[] QueueReader = ["queue", "consume", Jobs, "-g", "workers", "--from", "earliest"];

    [Fact]
    public Task The_last_release_is_upgraded_with_queues_subscriptions_schemas_tiering_and_a_backup_in_use() =>
        UpgradeWithFeaturesAsync("1.4.0");

    [Fact]
    [Trait("Tier", "Full")]
    public Task Release_1_3_is_upgraded_with_the_features_that_it_has_in_use() => UpgradeWithFeaturesAsync("1.3.0");

    [Fact]
    [Trait("Tier", "Full")]
    public Task Release_1_2_is_upgraded_with_the_features_that_it_has_in_use() => UpgradeWithFeaturesAsync("1.2.0");

    [Fact]
    [Trait("Tier", "Full")]
    public Task Release_1_1_is_upgraded_with_the_features_that_it_has_in_use() => UpgradeWithFeaturesAsync("1.1.0");

    [Fact]
    [Trait("Tier", "Full")]
    public Task Release_1_0_is_upgraded_with_the_same_features_in_use() => UpgradeWithFeaturesAsync("1.0.0");

    [Fact]
    [Trait("Tier", "Full")]
    public Task The_release_before_1_0_and_this_version_are_one_cluster_until_the_level_is_raised() =>
        UpgradeAsync("0.1.0-level8", configure: null);

    [Fact]
    [Trait("Tier", "Full")]
    public Task The_oldest_release_and_this_version_are_one_cluster_until_the_level_is_raised() =>
        UpgradeAsync("0.1.0-level6", configure: null);

    [Fact]
    [Trait("Tier", "Full")]
    public Task A_cluster_at_the_oldest_feature_level_is_upgraded() =>
        UpgradeAsync("0.1.0-level6", configuration => configuration[FoundingLevel] = OldestLevel);

    private static async Task UpgradeWithFeaturesAsync(string release)
    {
        using var rounds = new FeatureRounds(release, await ExecutableOfAsync(release), Topic);
        await UpgradeAsync(release, rounds.Configure, rounds);
    }

    /// <param name="rounds">Null for a release that lacks their features.</param>
    private static async Task UpgradeAsync(string release, Action<JsonObject>? configure, FeatureRounds? rounds = null)
    {
        string old = await ExecutableOfAsync(release);
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(executable: old, configure: Configure);
        var client = new ConfluentClient(cluster.Bootstrap);
        await cluster.RunAsync("topic", "create", Topic, "-p", $"{Partitions}", "-r", "3");
        string[][] readers = (await FeaturesAsync(cluster)).Level switch
        {
            OldestLevel => [],
            < QueueLevel => [GroupReader],
            _ => [GroupReader, QueueReader],
        };
        await cluster.RunAsync("topic", "create", Jobs, "-p", "1", "-r", "3");
        await client.ProduceAsync(Jobs, [Job("finished")], new ProduceSettings());
        await AllReadAsync(cluster, readers, "finished");
        await client.ProduceAsync(Jobs, [Job("waiting")], new ProduceSettings());
        var writer = new SteadyWriter(client, Topic, Partitions);
        Task writing = writer.RunAsync();
        await UseFeaturesAsync(leader: 1, oldBrokers: [1, 2, 3]);

        // Until the level is raised there is a way back.
        await RestartAsync(cluster, 1, Tree.Executable);
        await UseFeaturesAsync(leader: 1, oldBrokers: [2, 3]);
        await FinalizeIfNothingIsNewAsync(cluster);
        await RestartAsync(cluster, 1, old);
        await UseFeaturesAsync(leader: 1, oldBrokers: [1, 2, 3]);
        await RestartAsync(cluster, 1, Tree.Executable);
        await CheckMixedAsync(cluster);
        await RestartAsync(cluster, 2, Tree.Executable);
        await cluster.Broker(1).KillAsync();
        await StartAsync(cluster, 1, Tree.Executable);
        await CheckMixedAsync(cluster);
        await UseFeaturesAsync(leader: 3, oldBrokers: [3]);
        await RestartAsync(cluster, 3, Tree.Executable);

        await FinalizeAsync(cluster);
        await cluster.RunAsync("cluster", "reassign", $"{Topic}/0", "-r", "3,2,1");
        writer.End();
        await writing;
        await writer.FindAllAsync();
        await AllReadAsync(cluster, readers, "waiting");
        await UseFeaturesAsync(leader: 3, oldBrokers: []);
        await Verdict.IsCleanAsync(cluster, Partitions);
        if (rounds is not null)
            await rounds.RestoreAsync(Configure, copy => writer.FindAllAsync(new ConfluentClient(copy.Bootstrap)));

        Task UseFeaturesAsync(int leader, int[] oldBrokers) =>
            rounds?.RunAsync(cluster, leader, oldBrokers) ?? Task.CompletedTask;

        void Configure(JsonObject configuration)
        {
            configuration["offsets.topic.num.partitions"] = 2;
            configure?.Invoke(configuration);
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

    private static async Task AllReadAsync(ProcessCluster cluster, string[][] readers, string expected)
    {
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

    /// <summary>While versions are mixed: what needs a newer level, and raising it too early, are refused.</summary>
    private static async Task CheckMixedAsync(ProcessCluster cluster)
    {
        (int? level, int?[] newest) = await FeaturesAsync(cluster);
        if (level == OldestLevel)
        {
            string refused = await RefusedAsync(cluster, "cluster", "reassign", $"{Topic}/1", "-r", "1,2");
            Assert.Contains("run `broker cluster finalize`", refused, StringComparison.Ordinal);
        }

        if (newest.Min() == level && newest.Max() > level)
        {
            string held = await RefusedAsync(cluster, "cluster", "finalize");
            Assert.Contains("broker 3 supports feature levels", held, StringComparison.Ordinal);
        }
    }

    /// <summary>Without a newer level, finalizing succeeds and still allows a downgrade.</summary>
    private static async Task FinalizeIfNothingIsNewAsync(ProcessCluster cluster)
    {
        (int? level, int?[] newest) = await FeaturesAsync(cluster);
        if (newest.All(each => each == level))
            Assert.Contains($"already at feature level {level}", await cluster.RunAsync("cluster", "finalize"));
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

    private static async Task<string> RefusedAsync(ProcessCluster cluster, params string[] arguments) =>
        (await Assert.ThrowsAsync<StockClientException>(() => cluster.RunAsync(arguments))).Message;
}
