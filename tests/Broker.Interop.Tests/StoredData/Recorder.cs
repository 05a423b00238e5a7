using System.Text.Json.Nodes;
using Broker.Interop.Tests.Upgrades;
using Xunit;
using static Broker.Interop.Tests.StoredData.StoredCluster;

namespace Broker.Interop.Tests.StoredData;

/// <summary>Runs the workload on three brokers of a release, and adds what they stored to the repository.</summary>
internal static class Recorder
{
    public const string Deployment = "deployment";

    /// <summary>The release that scripts/record-release records.</summary>
    public static string? Requested => Environment.GetEnvironmentVariable("BROKER_RECORD_RELEASE");

    public static async Task RecordAsync(string release)
    {
        string executable = await UpgradeTests.ExecutableOfAsync(release);
        using var recording = new Recording(release);
        await using StoredCluster cluster =
            await CreateAsync(recording, brokers: 3, settings => Configure(settings, recording));
        await cluster.StartAsync([1, 2, 3], executable);

        var workload = new Workload(cluster);
        await workload.WriteAsync();
        await using var producer = cluster.Client.CreateProducer<byte[], byte[]>(new()
        {
            TransactionalId = Workload.TransactionalId,
            TransactionTimeout = TimeSpan.FromMinutes(15),
            CloseTimeout = TimeSpan.FromSeconds(1),
        });
        await workload.WriteTransactionsAsync(producer);
        await new QueueWorkload(cluster).WriteAsync(workload, executable);
        if (!cluster.Has(StoreLevel))
            await ForceSnapshotAsync(cluster);
        await workload.WriteMetadataAsync("bob");
        if (cluster.Has(DeploymentLevel))
        {
            await recording.RunAsync(
                executable, "deploy", "prepare", Deployment, "one", "two", "three", "--days", "3650");
            Directory.Delete(recording.PathOf(".config"), recursive: true);
        }

        string[] contents = await new Inventory(cluster).ReadAsync();
        Assert.Empty(workload.Kept.Except(contents));
        long? point = cluster.Has(StoreLevel) ? await BackupStore.WaitForPointAsync(recording.PathOf("store")) : null;
        await recording.PackAsync(cluster.Processes, await MetadataTail.StopWithTailAsync(cluster, point), contents);
    }

    private static void Configure(JsonObject settings, Recording recording)
    {
        // Brokers that open the data first dial these peer addresses, on which no other test listens.
        foreach (string key in (string[])["peer", "metadata.voters"])
            settings[key] = JsonNode.Parse(settings[key]!.ToJsonString().Replace("127.0.0.1", "127.0.0.130"));
        // The leader must still lead when it gets the request for the tail.
        settings["metadata.election.min.ms"] = 3000;
        settings["metadata.election.max.ms"] = 6000;
        settings["log.cleaner.backoff.ms"] = 200;
        if (recording.Level >= StoreLevel)
        {
            settings["remote.log.upload.interval.ms"] = 100;
            settings["backup.interval.ms"] = 6000;
        }
    }

    /// <summary>
    /// A voter writes a snapshot after 10,000 entries. Later releases also store their metadata image in each backup.
    /// </summary>
    private static async Task ForceSnapshotAsync(StoredCluster cluster)
    {
        string metadata = Path.Combine(cluster.Processes.DataOf(1), "metadata");
        for (int change = 0; Directory.GetFiles(metadata, "snapshot-*").Length == 0; change++)
        {
            Assert.InRange(change, 0, 20_000);
            Dictionary<string, string?> configs = new() { ["max.message.bytes"] = $"{4096 + (change % 2)}" };
            await cluster.Client.Admin.AlterTopicConfigsAsync("alice.altered", configs, [], Token);
        }
    }
}
