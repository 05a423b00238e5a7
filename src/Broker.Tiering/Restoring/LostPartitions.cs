using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Node;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Takes a survivor's partitions from the backup: those without a surviving replica, and those whose most recent
/// replica is older. The survivor gets each as a lagging replica, which the recovery then treats like any other.
/// </summary>
/// <param name="reserveBytes">disk.reserve.bytes</param>
internal sealed class LostPartitions(BackupArchive archive, DownloadHost host, long reserveBytes)
{
    private readonly DataDirectory _directory = host.Directory;
    private readonly NodeStorage _storage = host.Storage;
    private readonly IFileSystem _fileSystem = host.Storage.Resources.FileSystem;
    private readonly RecoveryFiles _files = new(host.Storage.Resources.FileSystem, host.Directory.Root);

    /// <inheritdoc cref="IRecoveryDownloads.DownloadAsync"/>
    public async Task DownloadAsync(RecoveryDownload? download, CancellationToken cancellation)
    {
        PartitionId? interrupted = UndoInterrupted();
        if (download is null)
            return;

        ClusterImage image = download.Image;
        BackupPoint point = await archive.ReadPointAsync(download.Point, cancellation);
        HashSet<PartitionId> local = [.. _directory.Partitions()];
        foreach (PartitionId id in download.Partitions.Union(interrupted is { } again ? [again] : []))
        {
            if (image.FindPartition(id) is null || !point.Partitions.TryGetValue(id, out PartitionBackup? backup))
                continue;

            // The terms and indexes of another cluster's point say nothing about the surviving logs.
            if (RecoveryProposal.IsBackedUp(image.FindTopic(id.Topic)!.Name) && (!local.Contains(id) || IsEmpty(id)))
                await WriteAsync(backup, replaces: false);
            else if (point.Cluster == image.ClusterId && await IsBetterAsync(backup, LogOf(id), image, cancellation))
                await WriteAsync(backup, replaces: true);
        }

        async Task WriteAsync(PartitionBackup backup, bool replaces)
        {
            host.Starting(backup.Bytes);
            if (replaces || _storage.Resources.Journal.Get(backup.Id).Term > Term.Zero)
                _files.SetRequired(true);
            RecordDownload(backup.Id, "");
            if (replaces)
            {
                string path = SetAside(backup.Id);
                TopicPartition name = CarriedCuts.NameOf(image, backup.Id);
                host.Note($"{name} is taken from the newer backup. Its surviving log is in {path}");

                // A link or mount point stays, and no directory can be renamed onto it.
                if (!_fileSystem.DirectoryExists(_directory.PartitionPath(backup.Id)))
                    RecordDownload(backup.Id, Path.GetRelativePath(_directory.Root, path));
            }
            else if (local.Contains(backup.Id))
            {
                _storage.Delete(backup.Id);
                _storage.Resources.Journal.Forget(backup.Id);
            }

            using RestoredLog target = LogOf(backup.Id);
            _storage.Resources.Journal.Forget(backup.Id);
            if (await new LogDownload(archive, backup, target, _ => { }).TryRunAsync(cancellation) is null)
            {
                var salvage = new LogSalvage(archive, backup, point.Time);
                ImmutableArray<RestoreLoss> losses = await salvage.SurveyAsync(cancellation);
                await salvage.WriteAsync(target, losses, cancellation);
                GapMark.Write(_fileSystem, _directory, target.Log);
                foreach (RestoreLoss loss in losses)
                    host.Note(loss.Describe(image));
            }

            target.Finish();
            _files.Delete(RecoveryFiles.Downloading);
        }

        bool IsEmpty(PartitionId id)
        {
            using RestoredLog existing = LogOf(id);
            return existing.Log.LastIndex == LogIndex.Zero;
        }

        RestoredLog LogOf(PartitionId id) => new(_directory, _storage.Resources, image.FindTopic(id.Topic)!, id);
    }

    /// <summary>Returns the partition whose download was interrupted, if there is one.</summary>
    private PartitionId? UndoInterrupted()
    {
        if (_files.TryRead(RecoveryFiles.Downloading) is not { } bytes)
            return null;

        using BinaryReader reader = BinaryFields.Reader(bytes);
        (PartitionId id, string survivingLog) = (reader.ReadPartitionId(), reader.ReadString());

        // Without a path, the interruption may have come just before a surviving log was moved.
        if (survivingLog.Length > 0)
            PutBack(id, Path.Combine(_directory.Root, survivingLog));
        else if (_directory.Partitions().Contains(id))
            host.Note($"an interrupted download is in {SetAside(id)}");
        _files.Delete(RecoveryFiles.Downloading);
        return id;
    }

    // The backup may be unusable by now.
    private void PutBack(PartitionId id, string kept)
    {
        if (!_fileSystem.DirectoryExists(kept))
            return;

        _directory.MakePartition(id);
        _fileSystem.DeleteDirectory(SetAside(id));
        _storage.Resources.Journal.Flush();
        string path = _directory.MakePartition(id);
        _fileSystem.DeleteDirectory(path);
        _fileSystem.Rename(kept, path);
        _fileSystem.FlushDirectory(Path.GetDirectoryName(path)!);
        _fileSystem.FlushDirectory(Path.GetDirectoryName(kept)!);
        host.Note($"the surviving log in {path} is back after an interrupted download");
    }

    private string SetAside(PartitionId id)
    {
        string path = _storage.SetAside(id);
        _storage.Resources.Journal.Forget(id);
        return path;
    }

    private void RecordDownload(PartitionId id, string survivingLog) =>
        _files.Write(RecoveryFiles.Downloading, BinaryFields.Encode(writer =>
        {
            writer.WritePartitionId(id);
            writer.Write(survivingLog);
        }));

    /// <summary>Whether the backup would win an election against the log, fits and is intact. Closes the log.</summary>
    private async Task<bool> IsBetterAsync(
        PartitionBackup backup, RestoredLog local, ClusterImage image, CancellationToken cancellation)
    {
        Offset start;
        using (local)
        {
            if ((backup.LastTerm, backup.Last).CompareTo((local.Log.LastTerm, local.Log.LastIndex)) <= 0)
                return false;
            start = local.Log.SendableOffset;
        }

        // The surviving log keeps its space.
        long free = _fileSystem.AvailableBytes(_directory.PartitionPath(backup.Id));
        string? problem = backup.OmitsTiered && !image.FindTopic(backup.Id.Topic)!.Settings.IsTiered
            ? "it is tiered, unlike the topic in the survivors' metadata"
            : backup.Bytes + reserveBytes > free ? "the disk has too little free space for both"
            : null;
        await new ObjectWalk(archive, (lost, _) => problem ??= $"{lost.Name} is corrupt or missing")
        {
            IsWanted = each => problem is null && !(each.Entry?.Next <= start),
            Check = each => each.DownloadAsync(archive, cancellation),
        }.RunAsync(backup, cancellation);
        if (problem is not null)
        {
            host.Note(
                $"{CarriedCuts.NameOf(image, backup.Id)} keeps its surviving log. Its backup is newer, but {problem}. "
                + "The point stays pinned for 'broker topic restore'");
        }

        return problem is null;
    }
}
