using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Timing;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Uploads;

/// <summary>
/// The write side of tiered storage on one broker (docs/design/object-storage.md). It polls published state only, so it
/// costs the produce path nothing and wakes no idle partition.
/// </summary>
internal sealed class UploadService
{
    private const int DiskLoops = 2;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>While uploads complete, so that a busy partition is uploaded and evicted promptly.</summary>
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan BusyPeriod = TimeSpan.FromSeconds(1);

    /// <summary>Keeps the CPU time of polling flat on a broker with thousands of partitions.</summary>
    private static readonly TimeSpan MinIntervalPerReplica = TimeSpan.FromMicroseconds(200);

    private readonly ReplicaHost _replicas;
    private readonly HostedPartitions _partitions;
    private readonly DiskReserve _reserve;
    private readonly Func<bool> _leadsMetadata;
    private readonly UploadResources _shared;
    private readonly DeletedTopicCleaner _deletedTopics;
    private readonly Random _random;
    private readonly RetriedTask _originLookups;
    private readonly List<Task> _ending = [];
    private readonly ConditionalWeakTable<Partition, Evictor> _evictors = [];
    private SortedDictionary<PartitionId, TieredLeader> _leaders = [];
    private (long Versions, long At) _lastChange;
    private volatile UploadStatus _status = UploadStatus.Empty;
    private volatile bool _knowsOrigin;

    /// <param name="ownStore">The same store without its origin.</param>
    /// <param name="horizon">Null if backups are off.</param>
    public UploadService(
        StorageHost host, IObjectStore store, IObjectStore ownStore, StoreOwnership ownership, RepairRequests repairs,
        BackupHorizon? horizon)
    {
        (RemoteLogOptions options, TimeProvider time) = (host.Context.Options.RemoteLog, host.Time);
        (_replicas, _partitions) = (host.Replicas, host.Partitions);
        _reserve = host.Reserve;
        _leadsMetadata = () => host.Watch.Leadership.Leader == host.Context.Options.Id;
        _random = new Random(host.Context.Random.Next());
        var pages = new ManifestPages(store);
        long concurrency = Math.Clamp(
            HeapShare.Uploads.BytesOf(host.Context.Options.Resources) / options.ObjectBytes,
            1, options.ConcurrentUploads);
        _shared = new UploadResources
        {
            Store = store,
            OwnStore = ownStore,
            Ownership = ownership,
            Options = options,
            Cluster = host.Cluster,
            Uploader = new ObjectUploader(
                store, (int)concurrency, () => host.LiveOptions.At(host.Watch.Image).RemoteLog.CopyBytesPerSecond,
                time),
            Pages = pages,
            Check = new UploadCheck(store, pages, ownership.RequireAsync),
            Collector = new GarbageCollector(store, pages)
            {
                OlderPoints = horizon is null ? null : new OlderPoints(new BackupArchive(store), horizon, pages),
            },
            Grace = new GracePeriod(options.DeleteDelay, time) { BackupHorizon = horizon },
            Disk = new DiskReads(host.Context.Scheduler, DiskLoops, "upload"),
            KeepFrom = host.KeepFrom,
            Discards = host.Discards,
            Repairs = repairs,
            Quiet = new QuietPartitions(options, horizon is not null, time),
            Time = time,
            Logger = host.Context.Loggers.CreateLogger("Broker.Tiering"),
        };

        // The store reports its own failures.
        _originLookups = new RetriedTask(time, (_, _) => { });
        _deletedTopics = new DeletedTopicCleaner(_shared);
        UploadStatus.Register(host.Health, host.Meter, _shared, () => _status);
    }

    private bool IsBusy => _lastChange.Versions != 0 && _shared.Time.GetElapsedTime(_lastChange.At) < BusyPeriod;

    public async Task RunAsync(CancellationToken cancellation)
    {
        TimeSpan interval =
            new[] { TickInterval, _shared.Options.UploadInterval / 2, _shared.Options.TaskInterval }.Min();
        try
        {
            IReadOnlyList<Replica> replicas = [];
            while (true)
            {
                TimeSpan least = MinIntervalPerReplica * replicas.Count;
                TimeSpan wanted = IsBusy && BusyInterval < interval ? BusyInterval : interval;
                await Task.Delay(least > wanted ? least : wanted, _shared.Time, cancellation);
                FindOrigin(cancellation);
                Tick(replicas = _replicas.Replicas, cancellation);
                if (_leadsMetadata())
                    _deletedTopics.Tick(cancellation);
            }
        }
        finally
        {
            _ending.AddRange(_leaders.Values.Select(leader => leader.EndAsync()));
            await Waiting.AllAsync(_ending);
            if (cancellation.IsCancellationRequested)
                await _deletedTopics.Running;
            _shared.Disk.Dispose();
        }
    }

    // Only a transfer of the prefix can give it an origin.
    private void FindOrigin(CancellationToken cancellation)
    {
        _knowsOrigin &= _shared.Ownership.IsOwner;
        if (_knowsOrigin || !_shared.Ownership.IsOwner || !_originLookups.IsReady())
            return;

        _originLookups.Start(LookUpAsync, cancellation);
        _ending.Add(_originLookups.Running);

        async Task LookUpAsync(CancellationToken token)
        {
            StoreResult<string> url = await OwnerObjects.ReadAsync(_shared.OwnStore, OwnerObjects.Origin, token);
            _shared.CopiesOrigin = url.IsOk && (_shared.Options.CopiesOrigin
                ?? await new BackupArchive(_shared.OwnStore).ReadMarkAsync(RemoteKeys.CopiesOrigin, token) > 0);
            _shared.Origin = url.Status == StoreStatus.NotFound ? null : url.OrThrow();
            _knowsOrigin = true;
        }
    }

    private void Tick(IReadOnlyList<Replica> replicas, CancellationToken cancellation)
    {
        long now = _shared.Time.ExpiryNow();
        long versions = 0;
        DiskPressure? pressure = null;
        SortedDictionary<PartitionId, TieredLeader> led = [];
        UploadStatus status = UploadStatus.Empty;
        foreach (Replica replica in replicas)
        {
            // A replica that was reopened since the list was taken belongs to another partition object.
            if (_partitions.Find(replica.Id) is not { } partition
                || (!partition.Settings.IsTiered && partition.Remote.Manifest is null)
                || _replicas.Find(replica.Id) != replica)
            {
                continue;
            }

            versions += partition.Remote.Manifest?.Version ?? 0;
            if (pressure is null)
                _shared.Quiet.Update((pressure = PressureOf(replicas)).Value);
            Evictor evictor = EvictorOf(replica, partition);
            if (evictor.Tick(pressure.Value, now, cancellation) is { } check)
                _ending.Add(check);
            status = status.Add(replica.Id, evictor);
            if (partition.Status is not { IsLeaderReady: true } leading)
                continue;

            TieredLeader leader = led[replica.Id] = TakeLeader(replica, partition, leading.Term);
            leader.Tick(evictor.Missing);
            status = status.Add(replica.Id, leader);
        }

        _shared.Quiet.Grant(led.Values);
        if (versions != _lastChange.Versions)
            _lastChange = (versions, _shared.Time.GetTimestamp());
        _ending.RemoveAll(task => task.IsCompleted);
        _ending.AddRange(_leaders.Values.Select(former => former.EndAsync()));
        (_leaders, _status) = (led, status);
    }

    private TieredLeader TakeLeader(Replica replica, Partition partition, Term term)
    {
        if (!_leaders.TryGetValue(replica.Id, out TieredLeader? leader) || !leader.IsFor(replica, term))
            return new TieredLeader(replica, partition, term, _shared, new Random(_random.Next()));

        _leaders.Remove(replica.Id);
        return leader;
    }

    private Evictor EvictorOf(Replica replica, Partition partition)
    {
        if (!_evictors.TryGetValue(partition, out Evictor? evictor))
        {
            evictor = new Evictor(replica, partition, _shared);
            _evictors.Add(partition, evictor);
        }

        return evictor;
    }

    // Without a reserve, the free space is not tracked, and reading it could block.
    private DiskPressure PressureOf(IReadOnlyList<Replica> replicas) => _reserve.IsKept
        ? Eviction.PressureOf(_reserve.RoomForRecords, replicas.Sum(replica => replica.Log.SizeInBytes))
        : replicas.Any(replica => replica.Status.IsStorageFull) ? DiskPressure.Full : DiskPressure.None;
}
