using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Recovery;
using Broker.Server.Security;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

// A frozen broker only waits for the next order. A confirmed one takes these steps, each durable before the next. After
// a crash, the next start repeats them from the stored inventories.
//   1. download its partitions from the backup
//   2. store this survivor's inventory; it is served to the others from then on, across restarts
//   3. fetch and store the other survivors' inventories
//   4. adopt the new cluster id; until here, another recovery can replace this one
//   5. apply the plan to the partitions and the metadata log
//   6. mark the request as completed

/// <summary>Carries out a survivor's part of a recovery, before the broker opens its metadata log.</summary>
internal sealed partial class StartupRecovery
{
    /// <summary>The response is the stored inventory file, or empty if there is none yet.</summary>
    public static readonly PeerCall<NoBody, ReadOnlyMemory<byte>> InventoryCall = new(
        PeerMethods.GetInventory, PeerCodec.Empty, PeerCodec.Bytes);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StoreRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    /// <summary>The log has the rest.</summary>
    private const int MaxNotes = 1000;

    private readonly BrokerId _self;
    private readonly BrokerOptions _options;
    private readonly DataDirectory _directory;
    private readonly NodeStorage _storage;
    private readonly BrokerEnvironment _environment;
    private readonly RecoveryFiles _files;
    private readonly SurvivingReplicas _replicas;
    private readonly SurvivorFiles _survivor;
    private readonly ILogger _logger;
    private volatile SurvivorState _state;
    private volatile string? _obstacle;
    private volatile ImmutableList<string> _notes = [];

    public StartupRecovery(
        BrokerOptions options, DataDirectory directory, NodeStorage storage, BrokerEnvironment environment)
    {
        (_self, _options, _directory, _storage, _environment) = (options.Id, options, directory, storage, environment);
        _files = new RecoveryFiles(environment.Files, directory.Root);
        _replicas = new SurvivingReplicas(directory, storage.Resources);
        _survivor = new SurvivorFiles(environment.Files, directory, _self);
        _logger = environment.Loggers.CreateLogger("Broker.Recovery");
        if (_files.Exists(RecoveryFiles.Restoring))
        {
            throw new DataDirectoryException(
                $"The restore into {directory.Root} was interrupted. Run 'broker restore' again to finish it.");
        }

        var site = new RecoveryFiles(environment.Files, directory.Root, RecoveryFiles.SiteFolder);
        if (site.Exists(RecoveryFiles.Retired) || site.Exists(RecoveryFiles.Standby))
        {
            throw new DataDirectoryException(
                $"{directory.Root} belongs to a {(site.Exists(RecoveryFiles.Retired) ? "retired" : "standby")} site, "
                + "which must not serve clients. Set site.name again, and see 'broker site status'.");
        }

        _state = _survivor.Read();
        if (_state.Stage is RecoveryStage.Frozen or RecoveryStage.Confirmed or RecoveryStage.Applying)
            return;

        if (_files.Exists(RecoveryFiles.Downloading))
        {
            throw new DataDirectoryException(
                $"A download from the backup into {directory.Root} was interrupted. Run 'broker recover' again.");
        }

        if (_files.IsRequired)
        {
            throw new DataDirectoryException(
                $"A recovery has replaced logs in {directory.Root} from the backup, so it cannot rejoin its old "
                + "cluster. Run 'broker recover' again. If the lost brokers are back, move this directory away and "
                + "start with an empty one.");
        }
    }

    /// <summary>The cluster id to present to peers.</summary>
    public ClusterId Cluster => _state.Stage == RecoveryStage.Confirmed ? _state.Request!.Cluster : _directory.Cluster;

    /// <summary>Any thread.</summary>
    public SurvivorState State => _state with { Cluster = _directory.Cluster };

    /// <summary>Why the recovery keeps this broker from starting; otherwise null. Names no topic. Any thread.</summary>
    public string? Obstacle => _obstacle;

    /// <summary>What this run's download from the backup has found. Any thread.</summary>
    public ImmutableArray<string> Notes => [.. _notes];

    /// <summary>Whether this broker is frozen for that recovery, whose survivors must not fence it.</summary>
    public bool IsFrozenFor(ClusterId cluster) =>
        _state is { Stage: RecoveryStage.Frozen, Request: { } request } && request.Cluster == cluster;

    /// <summary>Returns once the broker may start. A frozen broker waits until it is cancelled.</summary>
    public async Task RunAsync(
        NodePeers peers, SurvivorService survivor, IRecoveryDownloads? downloads, CancellationToken stop)
    {
        string own = RecoveryFiles.InventoryOf(_self);
        peers.Mesh.Serve(InventoryCall, (_, _) => _files.TryRead(own));
        if (_state is not { Stage: not RecoveryStage.Completed, Request: { } request })
            return;

        // Without a shared key, only the metadata shows which brokers and commands to admit.
        if (_state.Stage != RecoveryStage.Applying)
            peers.Follow(MetadataChoice.Of([ReadMetadata()]).Metadata.Image);
        while (_state.Stage == RecoveryStage.Frozen)
        {
            _obstacle = "frozen by 'broker recover': run that command with --accept-data-loss or with --cancel";
            LogFrozen(_logger);
            await Task.Delay(LogInterval, _environment.Time, stop);
        }

        _obstacle = "recovering";
        await survivor.ReserveLogsAsync(stop);
        IMetadataStore store = _environment.RequireMetadataStore();
        if (_directory.Cluster != request.Cluster)
        {
            if (!_files.Exists(own))
            {
                await DownloadAsync(downloads, stop);
                _files.Write(own, RecoveryCodec.Encode(ReadMetadata() with { Replicas = _replicas.Positions(_self) }));
                _state = _survivor.Read();
            }

            await FetchInventoriesAsync(request, peers, stop);
        }

        SurvivorInventory[] inventories = [.. request.Survivors.Select(InventoryOf)];
        RecoveryPlan plan = RecoveryPlan.Make(request.Cluster, inventories)
            ?? throw new DataDirectoryException(ClusterRecovery.NoMetadata);
        ReportChoice(inventories);

        // The new voters need not be among the configured ones.
        peers.Follow(plan.Metadata.Image);
        (_state, _obstacle) = (_state with { Stage = RecoveryStage.Applying }, "applying the recovery's plan");
        _directory.ReplaceCluster(request.Cluster);
        ApplyToReplicas(plan, stop);
        store.Replace(_directory.MetadataPath, _self, _directory.First, plan.Metadata);
        _files.Write(RecoveryFiles.LostVoters, RecoveryCodec.Encode(plan.LostVoters));
        new AuditLog(_environment.Loggers.CreateLogger(AuditLog.Category)).Changed(
            CallContext.OfBroker(_self, stop), "RecoverCluster", Resource.Cluster.ToString(),
            $"cluster={request.Cluster} survivors={string.Join(',', request.Survivors)}");
        _survivor.Complete(request);
        (_state, _obstacle) = (_survivor.Read(), null);
        LogRecovered(_logger, request.Cluster, request.Survivors, plan.Partitions.Count);
    }

    private async Task DownloadAsync(IRecoveryDownloads? downloads, CancellationToken stop)
    {
        RecoveryDownload? download =
            _state.HasDownload ? RecoveryCodec.DecodeOrder(_files.Read(RecoveryFiles.Download)).Download : null;
        if (download is null && !_files.Exists(RecoveryFiles.Downloading))
            return;
        if (downloads is null)
        {
            throw new DataDirectoryException(
                $"The recovery of {_directory.Root} takes partitions from the backup. Set remote.storage.url again.");
        }

        int count = 0;
        while (true)
        {
            try
            {
                await downloads.DownloadAsync(download, new(_directory, _storage, Starting, Note), stop);
                _files.Delete(RecoveryFiles.Download);
                return;
            }
            catch (IOException failure) when (failure is not StorageException)
            {
                _obstacle = "the backup cannot be read: see the log, or repeat 'broker recover' with --without-backup";
                LogDownloadFailed(_logger, failure.Message);
                await Task.Delay(StoreRetryDelay, _environment.Time, stop);
            }
        }

        void Starting(long bytes) =>
            _obstacle = $"downloading from the backup: log {++count}, of {(bytes >> 20) + 1} MiB or less";

        void Note(string note)
        {
            LogDownloadNote(_logger, note);
            if (_notes.Count < MaxNotes)
                _notes = _notes.Add($"On broker {_self}, {note}.");
        }
    }

    private async Task FetchInventoriesAsync(RecoveryRequest request, NodePeers peers, CancellationToken stop)
    {
        int reported = 0;
        while (request.Survivors.RemoveAll(HasInventory) is { IsEmpty: false } missing)
        {
            if (missing.Length != reported)
            {
                reported = missing.Length;
                _obstacle = $"the recovery needs the inventories of brokers {string.Join(", ", missing)}";
                LogWaiting(_logger, missing);

                // Only the image has the addresses of survivors that are not configured as voters.
                peers.Follow(MetadataChoice.Of(request.Survivors.Except(missing).Select(InventoryOf)).Metadata.Image);
            }

            await Task.Delay(RetryDelay, _environment.Time, stop);
            foreach (BrokerId survivor in missing)
            {
                peers.Require(survivor);
                var reply = await peers.Mesh.SendAsync(survivor, InventoryCall, default, CallTimeout, stop);
                if (reply is { IsOk: true, Value.IsEmpty: false })
                    _files.Write(RecoveryFiles.InventoryOf(survivor), reply.Value.ToArray());
            }
        }
    }

    private void ReportChoice(SurvivorInventory[] inventories)
    {
        (BrokerId broker, StoredMetadata metadata, bool isCopy) = MetadataChoice.Of(inventories);
        LogMetadataChosen(_logger, isCopy ? "copy" : "log", broker, metadata.Image.Index);
    }

    private void ApplyToReplicas(RecoveryPlan plan, CancellationToken stop)
    {
        SurvivorInventory own = InventoryOf(_self);
        foreach ((PartitionId id, RecoveredPartition partition) in plan.Partitions)
        {
            stop.ThrowIfCancellationRequested();
            TopicImage topic = plan.Metadata.Image.FindTopic(id.Topic)!;
            if (!topic.Partitions[id.Index].Replicas.Contains(_self))
                continue;
            if (_replicas.Apply(id, partition, own) is not { } end)
                continue;

            if (partition.IsLost)
                LogPartitionLost(_logger, topic.Name, id.Index);
            else
                LogPartitionRecovered(_logger, topic.Name, id.Index, end);
        }

        _storage.Resources.Journal.Flush();
    }

    private SurvivorInventory ReadMetadata() => SurvivingMetadata.Read(_options, _directory, _environment).Inventory;

    private bool HasInventory(BrokerId survivor) => _files.Exists(RecoveryFiles.InventoryOf(survivor));

    private SurvivorInventory InventoryOf(BrokerId survivor) =>
        RecoveryCodec.DecodeInventory(_files.Read(RecoveryFiles.InventoryOf(survivor)));

    [LoggerMessage(2700, LogLevel.Warning,
        "Recovery is waiting for brokers {Missing}. Start them, and repeat 'broker recover' if it has ended")]
    private static partial void LogWaiting(ILogger log, IEnumerable<BrokerId> missing);

    [LoggerMessage(2701, LogLevel.Warning,
        "{Topic}-{Partition}: recovered from this replica. Records from offset {End} on, if there were any, are lost")]
    private static partial void LogPartitionRecovered(ILogger log, string topic, int partition, Offset end);

    [LoggerMessage(2702, LogLevel.Error, "{Topic}-{Partition}: no replica survived. It restarts empty")]
    private static partial void LogPartitionLost(ILogger log, string topic, int partition);

    [LoggerMessage(2703, LogLevel.Warning, "Recovered as cluster {Cluster} from brokers {Brokers}: {Count} partitions")]
    private static partial void LogRecovered(ILogger log, ClusterId cluster, IEnumerable<BrokerId> brokers, int count);

    [LoggerMessage(2704, LogLevel.Warning,
        "Recovering from the metadata {Store} of broker {Broker}. Changes after entry {Index}, if any, are lost")]
    private static partial void LogMetadataChosen(ILogger log, string store, BrokerId broker, long index);

    [LoggerMessage(2710, LogLevel.Warning,
        "This broker is frozen for a recovery, and serves no client. Unless 'broker recover' is still running, run it "
        + "with --accept-data-loss or with --cancel")]
    private static partial void LogFrozen(ILogger log);

    [LoggerMessage(2711, LogLevel.Error,
        "Recovery cannot read the backup, and retries: {Reason}. To give up what only the backup has, repeat 'broker "
        + "recover' with --without-backup")]
    private static partial void LogDownloadFailed(ILogger log, string reason);

    [LoggerMessage(2712, LogLevel.Warning, "Recovery from the backup: {Note}")]
    private static partial void LogDownloadNote(ILogger log, string note);
}
