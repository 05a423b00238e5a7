using Broker.Client;
using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Testing;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Uploads;

/// <summary>A cluster with one partition, tiny segments and objects, and short intervals.</summary>
internal sealed class TieredTopic(TestCluster cluster, BrokerClient client, PartitionId id) : IAsyncDisposable
{
    public const string Name = "orders";
    public const string Tiered = "remote.storage.enable=true local.retention.bytes=0";

    public static readonly TopicPartition Only = new(Name, 0);

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly IObjectStore _store = ObjectStores.Open(cluster[1].Options, TimeProvider.System, new Random(1));

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public TestCluster Cluster => cluster;

    public BrokerClient Client => client;

    /// <summary>The replicas of the running brokers; null for one that is not open.</summary>
    public IEnumerable<Partition?> Replicas => cluster.Brokers.Where(broker => broker.IsRunning).Select(On);

    public Partition? Leader => Replicas.FirstOrDefault(replica => replica?.Status is { IsLeaderReady: true });

    /// <param name="configs">Topic configs, separated by spaces.</param>
    public static async Task<TieredTopic> StartAsync(int brokers, string configs = Tiered)
    {
        var options = new TestClusterOptions { Brokers = brokers, RemoteStorage = true };
        options.Settings["remote.log.object.bytes"] = "2048";
        options.Settings["remote.log.upload.interval.ms"] = "50";
        options.Settings["remote.log.delete.delay.ms"] = "50";
        options.Settings["backup.enable"] = "false";
        options.Settings["remote.log.manager.task.interval.ms"] = "50";
        options.Settings["log.retention.check.interval.ms"] = "100";
        TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await cluster.CreateTopicAsync(
            Name, new TopicSettings { Partitions = 1, Configs = Parse($"segment.bytes=4096 {configs}") }, Token);
        TopicId topic = cluster[1].Node.Cluster!.Image.FindTopic(Name)!.Id;
        return new TieredTopic(cluster, await cluster.ConnectAsync(Token), new PartitionId(topic, 0));
    }

    public static async Task SendAsync(Producer producer, int records)
    {
        for (int i = 0; i < records; i++)
            await producer.SendAsync(new ProducerRecord { Topic = Name, Value = new byte[800] }, Token);
    }

    public static Task UntilAsync(string what, Func<bool> condition) =>
        UntilAsync(what, () => Task.FromResult(condition()));

    public static async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (!await condition())
        {
            Assert.True(TimeProvider.System.GetElapsedTime(began) < Deadline, $"Timed out waiting for {what}.");
            await Task.Delay(10, Token);
        }
    }

    public static bool Reports(TestBroker broker, string kind) =>
        broker.Node.Services?.Health.Current().Any(condition => condition.Kind == kind) == true;

    public Partition? On(TestBroker broker) => (Partition?)broker.Node.Services?.Partitions.Find(id);

    public async Task WriteAsync(int records)
    {
        await using Producer producer = client.CreateProducer();
        await SendAsync(producer, records);
    }

    public Task ConfigureAsync(string configs) => client.Admin.AlterTopicConfigsAsync(Name, Parse(configs), [], Token);

    public Task UntilOffsetsAsync(long start, long localStart) => UntilAsync(
        $"log start {start} and local start {localStart} on every replica",
        () => Replicas.All(
            each => each?.Replica.LogStart.Value == start && each.Replica.LocalStart.Value == localStart));

    public async Task<List<string>> KeysAsync(string prefix = "topics/") =>
        [.. (await _store.ListAllAsync(prefix, Token)).OrThrow().Select(info => info.Key)];

    /// <summary>Waits until the manifest has reached the end, verifies its objects and returns them.</summary>
    /// <param name="awaitsCleanup">Whether to wait until the bucket holds no others.</param>
    public async Task<List<ObjectIndex>> VerifyAsync(long start, long end, bool awaitsCleanup = true)
    {
        List<ObjectIndex> indexes = [];
        await UntilAsync($"only the objects of offsets {start} to {end}", async () =>
        {
            RemoteManifest? manifest = Leader?.Remote.Manifest;
            try
            {
                return manifest?.End.Value == end
                    && await TryVerifyAsync(manifest, new Offset(start), awaitsCleanup, indexes);
            }
            catch (StoreException) when (Leader?.Remote.Manifest?.Version != manifest!.Version)
            {
                // A merge has replaced the object.
                return false;
            }
        });
        Assert.InRange(start, indexes[0].First.Value, indexes[0].Next.Value - 1);
        Assert.Equal(indexes.SkipLast(1).Select(index => index.Next), indexes.Skip(1).Select(index => index.First));
        Assert.Equal(end, indexes[^1].Next.Value);
        return indexes;
    }

    public async ValueTask DisposeAsync()
    {
        _store.Dispose();
        await client.DisposeAsync();
        await cluster.DisposeAsync();
    }

    private static Dictionary<string, string?> Parse(string configs) =>
        configs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(config => config.Split('='))
            .GroupBy(pair => pair[0]).ToDictionary(values => values.Key, string? (values) => values.Last()[1]);

    private async Task<bool> TryVerifyAsync(
        RemoteManifest manifest, Offset start, bool awaitsCleanup, List<ObjectIndex> indexes)
    {
        List<RemoteEntry> live = await new ManifestPages(_store)
            .WalkAsync(id, manifest.Entries, entry => entry.Next > start, Token).ToListAsync(Token);
        HashSet<string> stored = [.. await KeysAsync()];

        // After a rebuild, garbage of the earlier lineage stays.
        stored.ExceptWith(live.Select(entry => RemoteKeys.Of(id, entry)));
        if (awaitsCleanup && stored.Any(key => RemoteKeys.Parse(key)!.Lineage == manifest.Lineage))
            return false;

        indexes.Clear();
        foreach (RemoteEntry entry in live.Where(entry => !entry.IsPage))
        {
            await RemoteObjects.VerifyAsync(_store, id, entry, Token);
            indexes.Add(await ObjectIndex.ReadAsync(_store, id, entry, Token));
        }

        return true;
    }
}
