using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Server.Recovery;
using Broker.Storage;

namespace Broker.Tiering.Restoring;

/// <summary>
/// The locked data directory that a restore or a standby writes, and its open logs. A standby passes it to its
/// promotion, so that no log must be recovered. Different partitions may be written concurrently.
/// </summary>
internal sealed class RestoreTarget(BrokerOptions given, BrokerEnvironment environment) : IDisposable
{
    private const int MaxWidth = 4;

    /// <summary>The heap for each replica that is downloaded at a time, with room for the garbage collector.</summary>
    private const long HeapPerReplica = 128 << 20;

    /// <summary>Nothing reads these logs.</summary>
    private const int TailCacheBytes = 1 << 20;

    private readonly BrokerOptions _options =
        DerivedDefaults.Apply(given, environment.Limits) with { TailCacheBytes = TailCacheBytes };

    private readonly ConcurrentDictionary<PartitionId, RestoredLog> _logs = new();
    private NodeStorage? _storage;

    public DataDirectory Directory { get; } =
        DataDirectory.Open(environment.Files, given.DataDirectory, given.Id, environment.Random);

    /// <summary>How many replicas to download at a time.</summary>
    public int Width => (int)Math.Clamp(_options.Resources.HeapBytes / HeapPerReplica, 1, MaxWidth);

    /// <summary>Call <see cref="Prepare"/> first.</summary>
    public LogResources Resources => _storage!.Resources;

    /// <summary>Whether the logs come from a standby.</summary>
    public bool IsStaged => SiteFiles.Exists(RecoveryFiles.Standby);

    private RecoveryFiles SiteFiles => new(environment.Files, Directory.Root, RecoveryFiles.SiteFolder);

    /// <summary>Opens the storage, and deletes the staged logs that the plan cannot use.</summary>
    /// <param name="stages">Marks the directory as a standby's.</param>
    public void Prepare(RestorePlan plan, bool stages = false)
    {
        _storage ??= new NodeStorage(Directory, environment, _options);
        if (!stages && !IsStaged)
            return;

        // Equal indexes and terms prove equal entries only within one cluster: a recovery may have given some up.
        byte[] source = plan.Point.Cluster.Value.ToByteArray();
        bool isSameSource = SiteFiles.TryRead(RecoveryFiles.Standby)?.SequenceEqual(source) == true;
        IEnumerable<PartitionId> kept = isSameSource ? plan.ReplicasOn(given.Id).Select(each => each.Id) : [];
        foreach (PartitionId id in Directory.Partitions().Except(kept))
        {
            if (_logs.TryRemove(id, out RestoredLog? log))
                log.Dispose();
            _storage.Delete(id);
            Resources.Journal.Forget(id);
        }

        if (isSameSource)
            return;
        Resources.Journal.Flush();
        SiteFiles.Write(RecoveryFiles.Standby, source);
    }

    /// <summary>Disposing the log closes it, and its next use opens it again.</summary>
    public RestoredLog LogOf(TopicImage topic, PartitionId id) =>
        _logs.GetOrAdd(id, _ => new RestoredLog(Directory, Resources, topic, id));

    /// <summary>Records a clean shutdown. Call it when all logs are finished or will be checked again.</summary>
    public void CloseStorage()
    {
        _storage?.Power.Stop();
        DisposeStorage();
    }

    /// <summary>Lets a broker open the logs.</summary>
    public void EndStaging()
    {
        if (IsStaged)
            SiteFiles.Delete(RecoveryFiles.Standby);
    }

    public void Dispose()
    {
        DisposeStorage();
        Directory.Dispose();
    }

    private void DisposeStorage()
    {
        foreach (RestoredLog log in _logs.Values)
            log.Dispose();
        _logs.Clear();
        Interlocked.Exchange(ref _storage, null)?.Dispose();
    }
}
