using Broker.Client;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Testing;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Tiering.Tests.Backups;

/// <summary>A temporary directory with buckets, and the data directories of named clusters.</summary>
internal sealed class BackupSite : IDisposable
{
    public const string Bucket = "bucket";

    private readonly string _root = Directory.CreateTempSubdirectory("backup-").FullName;
    private readonly List<IObjectStore> _stores = [];

    public BackupSite() => Archive = new BackupArchive(Open(Bucket));

    public BackupArchive Archive { get; }

    /// <summary>The clock of the hosts that restore.</summary>
    public TimeProvider RestoreTime { get; set; } = TimeProvider.System;

    public Dictionary<string, string> Settings { get; } = new()
    {
        ["backup.interval.ms"] = "400",
        ["backup.retained.points"] = "10000",
        ["backup.max.pause.ms"] = "10000",
        ["disk.reserve.bytes"] = "0",
        ["log.cleaner.backoff.ms"] = "100",
        ["remote.log.upload.interval.ms"] = "100",
        ["remote.log.delete.delay.ms"] = "0",
        ["remote.log.manager.task.interval.ms"] = "100",
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(120));
        while (!await holds())
        {
            Assert.False(limit.IsCancellationRequested, $"timed out waiting for {what}");
            await Task.Delay(20, Token);
        }
    }

    /// <summary>The committed records of a topic, by partition and offset.</summary>
    public static async Task<List<Stored>> ReadAsync(BrokerClient client, string topic, int partitions = 1)
    {
        TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(index => new TopicPartition(topic, index))];
        var ends = await client.Partitions.ListOffsetsAsync(all, StartPosition.Latest, Isolation.ReadCommitted, Token);
        await using var consumer = client.CreateConsumer<string, string>(new() { Isolation = Isolation.ReadCommitted });
        await consumer.AssignAsync(all.ToDictionary(each => each, _ => StartPosition.Earliest), Token);
        List<Stored> records = [];
        await foreach (var record in consumer.ReadUntilAsync(ends, Token))
            records.Add(new Stored(record.Partition.Partition, record.Offset.Value, record.Key, record.Value));
        return [.. records.OrderBy(each => each.Partition).ThenBy(each => each.Offset)];
    }

    public static PartitionBackup BackupOf(BackupPoint point, string topic) =>
        point.Partitions[new PartitionId(point.DecodeImage().Topics[topic].Id, 0)];

    public string PathOf(params string[] names) => Path.Combine([_root, .. names]);

    public IObjectStore Open(string bucket)
    {
        _stores.Add(ObjectStores.Open(OptionsOf("unused", 1, 1, bucket), TimeProvider.System, new Random()));
        return _stores[^1];
    }

    public Task<TestCluster> StartAsync(string name, int brokers, string bucket = Bucket) => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = brokers,
            DataDirectory = PathOf(name),
            Settings = new Dictionary<string, string>(Settings) { ["remote.storage.url"] = UrlOf(bucket) },
            Timeout = TimeSpan.FromSeconds(120),
        },
        Token);

    /// <param name="bucket">The new cluster's own; the backup is always in <see cref="Bucket"/>.</param>
    public Task<ClusterRestore> PlanAsync(
        string name, int broker, int brokers, RestoreRequest request, string bucket = Bucket) =>
        ClusterRestore.PlanAsync(
            OptionsOf(name, broker, brokers, bucket), NewEnvironment(), Open(bucket), Archive.Store, request, Token);

    public Task<ClusterRestore> PlanAsync(
        string name, int broker, int brokers, RestoreRequest request, IObjectStore store) => ClusterRestore.PlanAsync(
            OptionsOf(name, broker, brokers, Bucket), NewEnvironment(), store, store, request, Token);

    public async Task<TestCluster> RestoreAsync(
        string name, int brokers, long? point = null, string bucket = Bucket, bool acceptsLoss = false)
    {
        // All plan first, so they compete to create the restore as they would on separate hosts.
        List<ClusterRestore> restores = [];
        var request = new RestoreRequest { Point = point, Force = bucket == Bucket, AcceptsLoss = acceptsLoss };
        for (int id = 1; id <= brokers; id++)
            restores.Add(await PlanAsync(name, id, brokers, request, bucket));
        await Task.WhenAll(restores.Select(restore => restore.RunAsync(_ => { }, null, Token)));
        return await StartAsync(name, brokers, bucket);
    }

    /// <summary>Waits for a point that was cut after the call.</summary>
    public async Task<BackupPoint> NextPointAsync(int carried = 0)
    {
        long wanted = await Archive.LatestNumberAsync(Token) + 2;
        BackupPoint? point = null;
        await UntilAsync($"backup point {wanted}", async () =>
            await Archive.LatestNumberAsync(Token) is var latest && latest >= wanted
            && (point = await Archive.FindPointAsync(latest, Token))?.Carried.Count == carried);
        return point!;
    }

    /// <summary>Waits for a point in which the topic's first partition is tiered up to an offset.</summary>
    public async Task<BackupPoint> NextTieredPointAsync(string topic, long end)
    {
        BackupPoint point = null!;
        await UntilAsync("the upload", async () =>
            (await Archive.ReadSnapshotAsync(BackupOf(point = await NextPointAsync(), topic), Token))
                .Manifest?.End.Value == end);
        return point;
    }

    /// <summary>Whether any object has the text. No cluster may be running.</summary>
    public bool Holds(string text) => Directory.GetDirectories(PathOf(Bucket))
        .Where(path => Path.GetFileName(path)[0] != '.')
        .SelectMany(path => Directory.GetFiles(path, "*", SearchOption.AllDirectories))
        .Any(file => File.ReadAllText(file).Contains(text));

    /// <summary>Flips a bit and keeps the modification time. A second call undoes it.</summary>
    public void Corrupt(string key, int? position = null)
    {
        string path = PathOf(Bucket, key);
        (byte[] bytes, DateTime modified) = (File.ReadAllBytes(path), File.GetLastWriteTimeUtc(path));
        bytes[position ?? 0] ^= 1;
        File.WriteAllBytes(path, bytes);
        File.SetLastWriteTimeUtc(path, modified);
    }

    public void Dispose()
    {
        _stores.ForEach(store => store.Dispose());
        Directory.Delete(_root, recursive: true);
    }

    public BrokerEnvironment NewEnvironment() =>
        BrokerEnvironment.Real(RestoreTime, new Random(), NullLoggerFactory.Instance);

    private string UrlOf(string bucket) => new Uri(Directory.CreateDirectory(PathOf(bucket)).FullName).AbsoluteUri;

    // A restore opens no port, so the addresses are never used.
    public BrokerOptions OptionsOf(string name, int broker, int brokers, string bucket) => BrokerOptionsLoader.Load(
        "the test",
        "{}",
        [],
        [
            .. Settings.Select(setting => $"--{setting.Key}={setting.Value}"),
            $"--broker.id={broker}",
            $"--data.dir={PathOf(name, $"broker-{broker}")}",
            $"--remote.storage.url={UrlOf(bucket)}",
            $"--listeners.client.bind=127.0.0.1:{24000 + broker}",
            $"--peer.bind=127.0.0.1:{24100 + broker}",
            "--metadata.voters="
                + string.Join(',', Enumerable.Range(1, brokers).Select(id => $"{id}@127.0.0.1:{24100 + id}")),
        ]);

    public sealed record Stored(int Partition, long Offset, string Key, string? Value);
}
