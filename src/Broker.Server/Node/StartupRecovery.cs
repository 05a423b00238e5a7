using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Recovery;
using Broker.Server.Security;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

// The steps, each durable before the next. After a crash, the next start repeats them from the stored inventories.
//   1. store this survivor's inventory; it is served to the others from then on, across restarts
//   2. fetch and store the other survivors' inventories
//   3. adopt the new cluster id; until here, deleting recovery/ cancels the recovery, unless it is required
//   4. apply the plan to the partitions and the metadata log
//   5. delete the request

/// <summary>Carries out a pending <see cref="RecoveryRequest"/> before the broker opens its metadata log.</summary>
internal sealed partial class StartupRecovery
{
    /// <summary>The response is the stored inventory file, or empty if there is none yet.</summary>
    public static readonly PeerCall<NoBody, ReadOnlyMemory<byte>> InventoryCall = new(
        PeerMethods.GetInventory, PeerCodec.Empty, PeerCodec.Bytes);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly BrokerId _self;
    private readonly BrokerOptions _options;
    private readonly DataDirectory _directory;
    private readonly LogResources _resources;
    private readonly BrokerEnvironment _environment;
    private readonly RecoveryFiles _files;
    private readonly SurvivingReplicas _replicas;
    private readonly RecoveryRequest? _request;
    private readonly ILogger _logger;

    public StartupRecovery(
        BrokerOptions options, DataDirectory directory, LogResources logs, BrokerEnvironment environment)
    {
        (_self, _options, _directory, _resources, _environment) = (options.Id, options, directory, logs, environment);
        _files = new RecoveryFiles(environment.Files, directory.Root);
        _replicas = new SurvivingReplicas(directory, logs);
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

        if (_files.Exists(RecoveryFiles.Downloading))
        {
            throw new DataDirectoryException(
                $"A download from the backup into {directory.Root} was interrupted. Run 'broker recover' again.");
        }

        if (_files.Exists(RecoveryFiles.Pending))
            _request = RecoveryCodec.DecodeRequest(_files.Read(RecoveryFiles.Pending));
        if (_request is null && _files.IsRequired)
        {
            throw new DataDirectoryException(
                $"A recovery has replaced logs in {directory.Root} from the backup, so it cannot rejoin its old "
                + "cluster. Run 'broker recover' again. If the lost brokers are back, move this directory away and "
                + "start with an empty one.");
        }
    }

    /// <summary>The cluster id to present to peers.</summary>
    public ClusterId Cluster => _request?.Cluster ?? _directory.Cluster;

    public async Task RunAsync(NodePeers peers, CancellationToken stop)
    {
        string own = RecoveryFiles.InventoryOf(_self);
        peers.Mesh.Serve(InventoryCall, (_, _) => _files.TryRead(own));
        if (_request is not { } request)
            return;

        IMetadataStore store = _environment.RequireMetadataStore();
        if (_directory.Cluster != request.Cluster)
        {
            if (!_files.Exists(own))
            {
                SurvivorInventory held = SurvivingMetadata.Read(_options, _directory, _environment).Inventory;
                _files.Write(own, RecoveryCodec.Encode(held with { Replicas = _replicas.Positions(_self) }));
            }

            await FetchInventoriesAsync(request, peers, stop);
        }

        SurvivorInventory[] inventories = [.. request.Survivors.Select(InventoryOf)];
        RecoveryPlan plan = RecoveryPlan.Make(request.Cluster, inventories)
            ?? throw new DataDirectoryException(ClusterRecovery.NoMetadata);
        ReportChoice(inventories);

        // The new voters need not be among the configured ones.
        peers.Follow(plan.Metadata.Image);
        _directory.ReplaceCluster(request.Cluster);
        ApplyToReplicas(plan, stop);
        store.Replace(_directory.MetadataPath, _self, _directory.First, plan.Metadata);
        _files.Write(RecoveryFiles.LostVoters, RecoveryCodec.Encode(plan.LostVoters));
        new AuditLog(_environment.Loggers.CreateLogger(AuditLog.Category)).Changed(
            CallContext.OfBroker(_self, stop), "RecoverCluster", Resource.Cluster.ToString(),
            $"cluster={request.Cluster} survivors={string.Join(',', request.Survivors)}");
        _files.SetRequired(false);
        _files.Delete(RecoveryFiles.Pending);
        LogRecovered(_logger, request.Cluster, request.Survivors, plan.Partitions.Count);
    }

    private async Task FetchInventoriesAsync(RecoveryRequest request, NodePeers peers, CancellationToken stop)
    {
        int reported = 0;
        while (request.Survivors.RemoveAll(HasInventory) is { IsEmpty: false } missing)
        {
            if (missing.Length != reported)
            {
                reported = missing.Length;
                LogWaiting(_logger, missing, string.Join(',', request.Survivors));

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

        _resources.Journal.Flush();
    }

    private bool HasInventory(BrokerId survivor) => _files.Exists(RecoveryFiles.InventoryOf(survivor));

    private SurvivorInventory InventoryOf(BrokerId survivor) =>
        RecoveryCodec.DecodeInventory(_files.Read(RecoveryFiles.InventoryOf(survivor)));

    [LoggerMessage(2700, LogLevel.Warning,
        "Recovery is waiting for brokers {Missing}. Run 'broker recover --survivors {Survivors}' on each and start it")]
    private static partial void LogWaiting(ILogger log, IEnumerable<BrokerId> missing, string survivors);

    [LoggerMessage(2701, LogLevel.Warning,
        "{Topic}-{Partition}: recovered from this replica. Records from offset {End} on, if there were any, are lost")]
    private static partial void LogPartitionRecovered(ILogger log, string topic, int partition, Offset end);

    [LoggerMessage(2702, LogLevel.Error, "{Topic}-{Partition}: no replica survived. It restarts empty at offset 0")]
    private static partial void LogPartitionLost(ILogger log, string topic, int partition);

    [LoggerMessage(2703, LogLevel.Warning, "Recovered as cluster {Cluster} from brokers {Brokers}: {Count} partitions")]
    private static partial void LogRecovered(ILogger log, ClusterId cluster, IEnumerable<BrokerId> brokers, int count);

    [LoggerMessage(2704, LogLevel.Warning,
        "Recovering from the metadata {Store} of broker {Broker}. Changes after entry {Index}, if any, are lost")]
    private static partial void LogMetadataChosen(ILogger log, string store, BrokerId broker, long index);
}
