using Broker.Model;
using Broker.Server;
using Broker.Server.Admin.Restoring;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Server.Health;
using Broker.Server.Partitions;
using Broker.Simulation.Invariants;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Time;
using Broker.Tiering;
using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The remote storage of a cluster, and each broker's faulty connection to it.</summary>
internal sealed class SimulatedBucket
{
    public const string Settings = """
        "remote.storage.url": "s3://simulated/cluster",
        """;

    private const long Millisecond = EventQueue.TicksPerMillisecond;

    private static readonly TimeSpan HealthyLatency = TimeSpan.FromMilliseconds(3);

    private readonly ClusterWorld _world;
    private readonly EventQueue _queue;
    private readonly MemoryBucket _objects;
    private readonly EvictedIsUploaded _evictions;
    private readonly SortedDictionary<BrokerId, StoreFaults> _faults = [];
    private readonly SortedDictionary<BrokerId, (Life Life, StorageHost Host)> _hosts = [];
    private bool _hasFaults;

    public SimulatedBucket(ClusterWorld world)
    {
        (_world, _queue) = (world, world.Queue);
        _objects = new MemoryBucket(new SimulatedTime(_queue, _queue.World));
        _evictions = new EvictedIsUploaded(world.Findings, Contains, LedgerOf);
        foreach (BrokerSeat seat in world.Seats)
            _faults[seat.Id] = new StoreFaults { Latency = HealthyLatency, Jitter = HealthyLatency };
        Observe();
    }

    public long EvictedOffsets => _evictions.Evicted;

    /// <summary>Set it before the run. Backups delay the deletion of tiered objects.</summary>
    public bool HasBackups { get; set; }

    /// <summary>Applies to the brokers that start afterwards. By default it depends on the seed.</summary>
    public TimeSpan? DeleteDelay { get; set; }

    /// <summary>Applies to the brokers that start afterwards, with <see cref="HasBackups"/>.</summary>
    public BackupOptions Backup { get; set; } = new()
    {
        Interval = TimeSpan.FromMilliseconds(600),
        RetainedPoints = 3,
        VerifyInterval = TimeSpan.FromSeconds(1),
    };

    public MemoryBucket Objects => _objects;

    public bool Contains(byte[] token) => KeysWith(token).Any();

    public IEnumerable<string> KeysWith(byte[] token) =>
        _objects.Keys.Where(key => !key.StartsWith("backup/", StringComparison.Ordinal))
            .Where(key => _objects.Find(key).AsSpan().IndexOf(token) >= 0);

    public Offset? LogStartOf(BrokerId broker, PartitionId partition) =>
        _hosts[broker].Host.Partitions.Find(partition)?.Replica.LogStart;

    public Offset? LocalStartOf(BrokerId broker, PartitionId partition) =>
        _hosts[broker].Host.Partitions.Find(partition)?.Replica.LocalStart;

    public IReadOnlyList<HealthCondition> HealthOf(BrokerId broker) => _hosts[broker].Host.Health.Current();

    /// <summary>Small objects and short delays, so that pages, merges and deletions race with reads.</summary>
    public BrokerOptions Configure(BrokerOptions options) => options with
    {
        RemoteStorage = options.RemoteStorage with { RequestTimeout = TimeSpan.FromSeconds(1) },
        RemoteLog = options.RemoteLog with
        {
            ObjectBytes = 2048 << (_world.Seed % 4),
            UploadInterval = TimeSpan.FromMilliseconds(50 + (_world.Seed * 53L % 300)),
            DeleteDelay = DeleteDelay ?? TimeSpan.FromMilliseconds(_world.Seed % 3 * 400),
            TaskInterval = TimeSpan.FromMilliseconds(500),
        },
        Backup = Backup with { IsEnabled = HasBackups },
        RemoteCacheBytes = _world.Seed % 2 == 0 ? 64 << 10 : 1 << 20,
    };

    public BrokerEnvironment Attach(BrokerEnvironment environment, BrokerId broker, Life life)
    {
        environment = environment.WithTiering(_ => new FaultyStore(
            new MemoryStore(_objects), _faults[broker], environment.Time, new Random(_queue.Random.Next())));
        ExtensionFactory create = environment.Extensions[ExtensionId.Tiering];
        return environment.WithExtension(ExtensionId.Tiering, context =>
            create(context) is { } tiering ? new Observed(tiering, host => _hosts[broker] = (life, host)) : null);
    }

    /// <summary>Deletes or truncates an object, or flips one of its bits.</summary>
    public void Corrupt(string key)
    {
        byte[] bytes = _objects.Find(key)!;
        int at = _queue.Random.Next(bytes.Length);
        switch (_queue.Random.Next(3))
        {
            case 0:
                _objects.Remove(key);
                break;
            case 1:
                _objects.Set(key, bytes[..at]);
                break;
            default:
                bytes[at] ^= 1;
                break;
        }
    }

    public void BeginFaults()
    {
        _hasFaults = true;
        NextFault();
    }

    public void Heal()
    {
        _hasFaults = false;
        ChangeFaults(Reset);
    }

    public void ChangeFaults(Action<StoreFaults> change)
    {
        foreach (StoreFaults faults in _faults.Values)
            change(faults);
    }

    private static void Reset(StoreFaults faults)
    {
        faults.Clear();
        faults.Latency = faults.Jitter = HealthyLatency;
    }

    private void NextFault() => _queue.After(_queue.Draw(1, 1500 * Millisecond), _queue.World, "store fault", () =>
    {
        if (!_hasFaults)
            return;

        (int kind, int only) = (_queue.Random.Next(10), _queue.Chance(0.3) ? _queue.Random.Next(_faults.Count) + 1 : 0);
        foreach ((BrokerId broker, StoreFaults faults) in _faults)
        {
            Reset(faults);
            if (only == 0 || broker.Value == only)
                Inject(faults, kind);
        }

        NextFault();
    });

    private void Inject(StoreFaults faults, int kind)
    {
        switch (kind)
        {
            case 0:
                faults.Jitter = TimeSpan.FromMilliseconds(_queue.Draw(20, 600));
                break;
            case 1:
                faults.ErrorRate = 0.4;
                break;
            case 2:
                faults.LostResponseRate = 0.4;
                break;
            case 3:
                faults.HangRate = 0.05;
                break;
            case 4:
                faults.IsDown = true;
                break;
            case 5:
                faults.LateWriteRate = 0.3;
                break;
        }
    }

    private PartitionLedger? LedgerOf(PartitionId id) =>
        _world.Workload.Topics.SelectMany(topic => topic.Partitions).FirstOrDefault(each => each.Id == id);

    private void Observe() => _queue.After(10 * Millisecond, _queue.World, "evictions", () =>
    {
        foreach (Partition partition in _hosts.Values.Where(each => each.Life.IsAlive)
            .SelectMany(each => each.Host.Partitions.All()).Where(each => each.IsAttached))
        {
            _evictions.Observe(
                partition.Id, partition.Replica.LogStart, partition.Replica.LocalStart,
                partition.Remote.Manifest?.End ?? Offset.Zero);
        }

        Observe();
    });

    private sealed class Observed(IBrokerExtension inner, Action<StorageHost> attached) : IBrokerExtension, IBackups
    {
        public IBackupCatalog? Catalog => ((IBackups)inner).Catalog;

        public IBackupPoints? Points => ((IBackups)inner).Points;

        public void Attach(StorageHost host)
        {
            attached(host);
            inner.Attach(host);
        }

        public void Start(ExtensionHost host) => inner.Start(host);

        public Task StopAsync() => inner.StopAsync();

        public void Dispose() => inner.Dispose();
    }
}
