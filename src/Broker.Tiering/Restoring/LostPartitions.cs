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
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Takes partitions from the backup for <c>broker recover</c>: those without a surviving replica, and those whose local
/// replica is older. The survivor gets each as a lagging replica, which the recovery then treats like any other.
/// </summary>
internal sealed class LostPartitions
{
    private readonly ClusterRecovery _recovery;
    private readonly BrokerOptions _options;
    private readonly BrokerEnvironment _environment;
    private readonly RecoveryFiles _files;
    private readonly PartitionId? _interrupted;

    // Where the surviving log of the interrupted partition was moved, if it had one.
    private readonly string _survivingLog = "";
    private readonly PartitionId[] _lost;
    private readonly List<string> _notes = [];
    private readonly HashSet<TopicPartition> _replaced = [];
    private BackupArchive? _archive;

    public LostPartitions(ClusterRecovery recovery, BrokerOptions options, BrokerEnvironment environment)
    {
        (_recovery, _options, _environment) = (recovery, options, environment);
        _files = new RecoveryFiles(environment.Files, recovery.Directory.Root);
        if (_files.TryRead(RecoveryFiles.Downloading) is { } bytes)
        {
            using BinaryReader reader = BinaryFields.Reader(bytes);
            (_interrupted, _survivingLog) = (reader.ReadPartitionId(), reader.ReadString());
        }

        _lost = recovery.HasBegun ? [] :
        [
            .. from each in recovery.Preview().Partitions
               let id = new PartitionId(recovery.Image.Topics[each.Topic].Id, each.Partition)
               where (id == _interrupted ? _survivingLog.Length == 0 : each.Surviving.Count == 0)
                   && each.Topic != InternalTopics.TransactionState
               select id,
        ];
    }

    /// <summary>Whether the broker is configured for backups, and its replicas may still change.</summary>
    public bool CanUseBackup =>
        !_recovery.HasBegun && _options is { RemoteStorage.IsEnabled: true, Backup.IsEnabled: true };

    /// <summary>Whether the backup may be the only copy of a partition.</summary>
    public bool MayBeInBackup => _lost.Length > 0 && CanUseBackup;

    /// <summary>The latest readable point, after <see cref="PlanAsync"/>.</summary>
    public BackupPoint? Point { get; private set; }

    /// <summary>The terms and indexes of another cluster's point say nothing about the surviving logs.</summary>
    public bool MayReplaceLogs => Point?.Cluster == _recovery.Image.ClusterId;

    /// <summary>What the partitions lack, and which surviving logs were replaced.</summary>
    public IReadOnlyList<string> Notes => _notes;

    public bool IsReplaced(PartitionPreview partition) => _replaced.Contains(new(partition.Topic, partition.Partition));

    public bool IsInBackup(PartitionPreview partition) =>
        new PartitionId(_recovery.Image.Topics[partition.Topic].Id, partition.Partition) is var id
        && Point?.Partitions.ContainsKey(id) == true && _lost.Contains(id);

    /// <exception cref="IOException">The store failed, or lacks the cluster's objects.</exception>
    public async Task PlanAsync(BackupArchive archive, CancellationToken cancellation)
    {
        _archive = archive;
        Point = await archive.FindReadableAsync(cancellation);
        if (MayReplaceLogs && Point?.DecodeImage() is { } later)
        {
            _notes.AddRange(
                from topic in later.Topics.Values
                where later.Index > _recovery.Image.Index && !InternalTopics.IsInternal(topic.Name)
                    && topic.Partitions.Count > (_recovery.Image.FindTopic(topic.Id)?.Partitions.Count ?? 0)
                select $"The backup has partitions of {topic.Name} that the local metadata lacks. Run 'broker backup "
                    + $"pin' now, and 'broker topic restore {topic.Name} --point {Point.Number}' after the recovery");
        }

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
        if (Point is null && _interrupted is null)
            return;

        (ClusterImage image, DataDirectory directory) = (_recovery.Image, _recovery.Directory);
        using var storage =
            new NodeStorage(directory, _environment, DerivedDefaults.Apply(_options, _environment.Limits));

        // Without a path, the interruption may have come just before a surviving log was moved.
        if (_survivingLog.Length > 0)
            PutBack(_interrupted!.Value);
        else if (_interrupted is { } partial && directory.Partitions().Contains(partial))
            _notes.Add($"The interrupted download of {CarriedCuts.NameOf(image, partial)} is in {SetAside(partial)}");

        foreach (PartitionBackup backup in backups.OrderBy(each => each.Id != _interrupted))
            await WriteAsync(backup, replaces: false);

        foreach (PartitionId id in MayReplaceLogs ? directory.Partitions().Except(_lost) : [])
        {
            if (image.FindPartition(id) is not null && Point!.Partitions.TryGetValue(id, out PartitionBackup? backup)
                && await IsBetterAsync(backup, LogOf(id), cancellation))
            {
                await WriteAsync(backup, replaces: true);
            }
        }

        _files.Delete(RecoveryFiles.Downloading);

        async Task WriteAsync(PartitionBackup backup, bool replaces)
        {
            TopicPartition name = CarriedCuts.NameOf(image, backup.Id);
            starting(name, backup.Bytes);
            if (replaces || storage.Resources.Journal.Get(backup.Id).Term > Term.Zero)
                _files.SetRequired(true);
            RecordDownload(backup.Id, "");
            if (replaces && _replaced.Add(name))
            {
                string path = SetAside(backup.Id);
                _notes.Add($"{name} is taken from the newer backup. Its surviving log is in {path}");

                // A link or mount point stays, and no directory can be renamed onto it.
                if (!_environment.Files.DirectoryExists(directory.PartitionPath(backup.Id)))
                    RecordDownload(backup.Id, Path.GetRelativePath(directory.Root, path));
            }

            using RestoredLog target = LogOf(backup.Id);
            storage.Resources.Journal.Forget(backup.Id);
            if (await new LogDownload(_archive!, backup, target, _ => { }).TryRunAsync(cancellation) is null)
            {
                var salvage = new LogSalvage(_archive!, backup, Point!.Time);
                ImmutableArray<RestoreLoss> losses = await salvage.SurveyAsync(cancellation);
                await salvage.WriteAsync(target, losses, cancellation);
                GapMark.Write(_environment.Files, directory, target.Log);
                _notes.AddRange(losses.Select(loss => loss.Describe(image)));
            }

            target.Finish();
            _files.Delete(RecoveryFiles.Downloading);
        }

        // The backup may be unusable by now.
        void PutBack(PartitionId id)
        {
            (IFileSystem files, string kept) = (_environment.Files, Path.Combine(directory.Root, _survivingLog));
            if (!files.DirectoryExists(kept))
                return;

            directory.MakePartition(id);
            files.DeleteDirectory(SetAside(id));
            storage.Resources.Journal.Flush();
            string path = directory.MakePartition(id);
            files.DeleteDirectory(path);
            files.Rename(kept, path);
            files.FlushDirectory(Path.GetDirectoryName(path)!);
            files.FlushDirectory(Path.GetDirectoryName(kept)!);
            _notes.Add($"{CarriedCuts.NameOf(image, id)} got its surviving log back");
        }

        string SetAside(PartitionId id)
        {
            string path = storage.SetAside(id);
            storage.Resources.Journal.Forget(id);
            return path;
        }

        RestoredLog LogOf(PartitionId id) => new(directory, storage.Resources, image.FindTopic(id.Topic)!, id);
    }

    private void RecordDownload(PartitionId id, string survivingLog) =>
        _files.Write(RecoveryFiles.Downloading, BinaryFields.Encode(writer =>
        {
            writer.WritePartitionId(id);
            writer.Write(survivingLog);
        }));

    /// <summary>Whether the backup would win an election against the log, fits and is intact. Closes the log.</summary>
    private async Task<bool> IsBetterAsync(PartitionBackup backup, RestoredLog local, CancellationToken cancellation)
    {
        Offset start;
        using (local)
        {
            if ((backup.LastTerm, backup.Last).CompareTo((local.Log.LastTerm, local.Log.LastIndex)) <= 0)
                return false;
            start = local.Log.SendableOffset;
        }

        // The surviving log keeps its space.
        long free = _environment.Files.AvailableBytes(_recovery.Directory.PartitionPath(backup.Id));
        string? problem = backup.OmitsTiered && !_recovery.Image.FindTopic(backup.Id.Topic)!.Settings.IsTiered
            ? "it is tiered, unlike the topic in the local metadata"
            : backup.Bytes + _options.DiskReserveBytes > free ? "the disk has too little free space for both"
            : null;
        await new ObjectWalk(_archive!, (lost, _) => problem ??= $"{lost.Name} is corrupt or missing")
        {
            IsWanted = each => problem is null && !(each.Entry?.Next <= start),
            Check = each => each.DownloadAsync(_archive!, cancellation),
        }.RunAsync(backup, cancellation);
        if (problem is not null)
        {
            _notes.Add(
                $"{CarriedCuts.NameOf(_recovery.Image, backup.Id)} keeps its surviving log. Its backup is newer, but "
                + $"{problem}. Run 'broker backup pin' now to keep it for 'broker topic restore'");
        }

        return problem is null;
    }
}
