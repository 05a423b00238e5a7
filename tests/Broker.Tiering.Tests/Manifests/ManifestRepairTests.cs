using Broker.Client;
using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Backups;
using static Broker.Tiering.Tests.Backups.BackupSite;

namespace Broker.Tiering.Tests.Manifests;

public sealed class ManifestRepairTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_later_objects_of_the_same_lineage_replace_a_missing_one()
    {
        var archive = new Archive();
        await archive.AppendAsync(1);
        RemoteManifest basis = archive.Manifest;
        await archive.AppendAsync(1);
        RemoteManifest survivor = archive.Manifest;
        Assert.Empty(await ManifestRepair.FindAsync(archive.Store, Archive.Id, survivor, Token));

        archive.Bucket.Remove(RemoteKeys.Of(Archive.Id, survivor.Entries[1]));
        (archive.Manifest, archive.Cluster) = (basis, ClusterId.New(new Random(2)));
        await archive.AppendAsync(1, records: 20);
        Assert.Empty(await ManifestRepair.FindAsync(archive.Store, Archive.Id, survivor, Token));

        (archive.Manifest, archive.Cluster) = (basis, basis.Cluster);
        await archive.AppendAsync(3, records: 7);
        (RemoteEntry missing, List<RemoteEntry> sources) =
            Assert.Single(await ManifestRepair.FindAsync(archive.Store, Archive.Id, survivor, Token));
        Assert.Equal(survivor.Entries[1], missing);
        Assert.Equal([10L, 17], sources.Select(source => source.First.Value));
    }

    [Fact]
    public async Task A_new_cluster_serves_the_records_of_objects_that_the_lost_one_merged_away()
    {
        using var site = new BackupSite();
        BackupPoint point;
        List<Stored> written;
        PartitionId id;
        RemoteManifest last;
        await using (TestCluster old = await site.StartAsync("old", 1))
        await using (BrokerClient client = await old.ConnectAsync(Token))
        {
            var configs = new Dictionary<string, string?> { ["remote.storage.enable"] = "true" };
            await old.CreateTopicAsync("orders", new TopicSettings { Partitions = 1, Configs = configs }, Token);
            id = new PartitionId(old[1].Node.Cluster!.Image.FindTopic("orders")!.Id, 0);
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "writer" });
            async Task WriteAsync(int number)
            {
                await using var transaction = await producer.BeginTransactionAsync(Token);
                await producer.SendAsync("orders", "key", $"{number}", Token);
                await (number == 2 ? transaction.AbortAsync() : transaction.CommitAsync(Token));
                await UntilAsync("the upload", () => Task.FromResult(ManifestOf(old, id)?.End.Value == 2 * number));
            }

            for (int number = 1; number <= 3; number++)
                await WriteAsync(number);
            written = await ReadAsync(client, "orders");
            await site.NextPointAsync();
            point = await site.NextPointAsync();
            await WriteAsync(4);
            last = ManifestOf(old, id)!;
        }

        // The merged object also holds records that the new cluster never had.
        IObjectStore store = site.Archive.Store;
        SealedObject merged = await RemoteObjects.MergeAsync(store, id, last.Entries, 8192, Token);
        RemoteEntry entry = merged.Entry with { Lineage = last.Lineage, Version = last.Version + 1 };
        (await store.PutAsync(RemoteKeys.Of(id, entry), merged.Bytes, Token)).ThrowIfFailed();
        foreach (RemoteEntry source in last.Entries)
            (await store.DeleteAsync(RemoteKeys.Of(id, source), Token)).ThrowIfFailed();

        await using TestCluster restored = await site.RestoreAsync("new", 1, point.Number);
        await UntilAsync(
            "the repair", () => Task.FromResult(ManifestOf(restored, id) is { } now && now.Lineage != last.Lineage));
        await using BrokerClient reader = await restored.ConnectAsync(Token);
        Assert.Equal(2, written.Count);
        Assert.Equal(written, await ReadAsync(reader, "orders"));

        // The record that the new cluster never had is left out. The gap after the old end may be uploaded too.
        Assert.Contains(ManifestOf(restored, id)!.Entries, each => each.Next == new Offset(6));
    }

    private static RemoteManifest? ManifestOf(TestCluster cluster, PartitionId id) =>
        ((Partition?)cluster[1].Node.Services?.Partitions.Find(id))?.Remote.Manifest;
}
