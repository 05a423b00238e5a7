using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Takes the partitions without a surviving replica from the backup, for <c>broker recover</c>. The survivor gets each
/// as a lagging replica, which the recovery then treats like any other.
/// </summary>
internal sealed class LostPartitions
{
    private readonly ClusterRecovery _recovery;
    private readonly BrokerOptions _options;
    private readonly BrokerEnvironment _environment;
    private readonly RecoveryFiles _files;
    private readonly PartitionId? _interrupted;
    private readonly PartitionId[] _lost;
    private readonly List<string> _losses = [];
    private BackupArchive? _archive;

    public LostPartitions(ClusterRecovery recovery, BrokerOptions options, BrokerEnvironment environment)
    {
        (_recovery, _options, _environment) = (recovery, options, environment);
        _files = new RecoveryFiles(environment.Files, recovery.Directory.Root);
        if (_files.TryRead(RecoveryFiles.Downloading) is { } bytes)
        {
            using BinaryReader reader = BinaryFields.Reader(bytes);
            _interrupted = reader.ReadPartitionId();
        }

        _lost = recovery.HasBegun ? [] :
        [
            .. from each in recovery.Preview().Partitions
               let id = new PartitionId(recovery.Image.Topics[each.Topic].Id, each.Partition)
               where (each.Surviving.Count == 0 || id == _interrupted) && each.Topic != InternalTopics.TransactionState
               select id,
        ];
    }

    /// <summary>Whether a partition is lost, and the broker is configured for backups.</summary>
    public bool MayBeInBackup =>
        _lost.Length > 0 && _options is { RemoteStorage.IsEnabled: true, Backup.IsEnabled: true };

    /// <summary>The latest readable point, after <see cref="PlanAsync"/>.</summary>
    public BackupPoint? Point { get; private set; }

    /// <summary>What the downloaded partitions lack.</summary>
    public IReadOnlyList<string> Losses => _losses;

    public bool IsInBackup(PartitionPreview partition) =>
        new PartitionId(_recovery.Image.Topics[partition.Topic].Id, partition.Partition) is var id
        && Point?.Partitions.ContainsKey(id) == true && _lost.Contains(id);

    /// <exception cref="IOException">The store failed, or lacks the cluster's objects.</exception>
    public async Task PlanAsync(BackupArchive archive, CancellationToken cancellation)
    {
        _archive = archive;
        foreach ((long number, _) in Enumerable.Reverse(await archive.ListPointsAsync(cancellation)))
            Point ??= await archive.FindPointAsync(number, cancellation);
        if (Point is null && _recovery.Image.RemoteStorageClaim is { Generation: > 1 }
            && (await StoreOwnership.ReadAsync(archive.Store, cancellation)).OrThrow() is null)
        {
            throw new BackupException($"{archive.Store.Url} lacks the objects that this cluster wrote");
        }
    }

    /// <summary>Downloads the planned partitions, and then accepts the recovery. May be repeated.</summary>
    /// <param name="starting">Gets each partition and its size.</param>
    public Task AcceptAsync(Action<TopicPartition, long> starting, CancellationToken cancellation) =>
        _recovery.AcceptAsync(() => DownloadAsync(starting, cancellation), cancellation);

    private async Task DownloadAsync(Action<TopicPartition, long> starting, CancellationToken cancellation)
    {
        PartitionBackup[] backups =
            [.. _lost.Select(id => Point?.Partitions.GetValueOrDefault(id)).OfType<PartitionBackup>()];
        if (backups.Length == 0 && _interrupted is null)
            return;

        (ClusterImage image, DataDirectory directory) = (_recovery.Image, _recovery.Directory);
        using var storage =
            new NodeStorage(directory, _environment, DerivedDefaults.Apply(_options, _environment.Limits));
        if (_interrupted is { } partial)
        {
            using RestoredLog target = LogOf(partial);
            target.Delete();
        }

        foreach (PartitionBackup backup in backups)
        {
            starting(CarriedCuts.NameOf(image, backup.Id), backup.Bytes);
            _files.Write(RecoveryFiles.Downloading, BinaryFields.Encode(writer => writer.WritePartitionId(backup.Id)));
            using RestoredLog target = LogOf(backup.Id);
            target.Delete();
            if (await new LogDownload(_archive!, backup, target, _ => { }).TryRunAsync(cancellation) is null)
            {
                var salvage = new LogSalvage(_archive!, backup, Point!.Time);
                ImmutableArray<RestoreLoss> losses = await salvage.SurveyAsync(cancellation);
                await salvage.WriteAsync(target, losses, cancellation);
                _losses.AddRange(losses.Select(loss => loss.Describe(image)));
            }

            target.Finish();
        }

        _files.Delete(RecoveryFiles.Downloading);

        RestoredLog LogOf(PartitionId id) => new(directory, storage.Resources, image.FindTopic(id.Topic)!, id);
    }
}
