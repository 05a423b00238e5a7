using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Controller.Copies;
using Broker.Server.Queues.Transient;
using Broker.Server.Recovery;
using Broker.Storage;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.Sites;

/// <summary>What a data directory stores about its site. Every method blocks, and changes are durable.</summary>
internal sealed class SiteDirectory(BrokerOptions options, BrokerEnvironment environment)
{
    public const string ResumeAdvice = "To serve here without the store, stop the brokers of the new site, and run "
        + "'broker site cancel --force' on each host of this one";

    /// <summary>The newest record that the broker has acted on, so that a restart without the store does too.</summary>
    private const string RecordName = "record";

    /// <summary>The cluster whose logs are partly deleted, and can neither serve nor be compared again.</summary>
    private const string ErasingName = "erasing";

    private readonly IFileSystem _files = environment.Files;

    public string Root { get; } = Path.GetFullPath(options.DataDirectory);

    public IFileSystem Files => _files;

    public BrokerId Broker => options.Id;

    public string SiteName => options.Site.Name!;

    public bool IsErasing => Site.TryRead(ErasingName) is { } id && new Guid(id) == PeekCluster().Value;

    public bool IsRetired => Site.Exists(RecoveryFiles.Retired);

    public bool IsStaged => Site.Exists(RecoveryFiles.Standby);

    /// <summary>The cluster whose backups are staged; empty if none are.</summary>
    public ClusterId StagedCluster => Site.TryRead(RecoveryFiles.Standby) is { } id ? new(new Guid(id)) : default;

    /// <summary>The restore or promotion that was interrupted; null if there is none.</summary>
    public RestoreRecord? Restoring => new RecoveryFiles(_files, Root).TryRead(RecoveryFiles.Restoring) is { } marker
        ? RestoreRecord.Decode(marker, Root)
        : null;

    public SiteRecord? Record =>
        Site.TryRead(RecordName) is { } bytes ? SiteRecord.Decode(bytes, Site.PathOf(RecordName)) : null;

    public SiteRecord? RetiredBy => Site.TryRead(RecoveryFiles.Retired) is { } bytes
        ? SiteRecord.Decode(bytes, Site.PathOf(RecoveryFiles.Retired))
        : null;

    /// <summary>The last known record of a move that has stopped this broker and may be unfinished; or null.</summary>
    public SiteRecord? StoppedBy => Record is not { Phase: not SitePhase.Promoting } own || IsErasing ? null
        : IsRetired ? (RetiredBy is { Phase: SitePhase.Promoting } by && by.Replaces(own.Cluster) ? by : null)
        : own is { Phase: SitePhase.Closing, IsGivenUp: false } ? own
        : null;

    private RecoveryFiles Site => new(_files, Root, RecoveryFiles.SiteFolder);

    /// <summary>Whether a directory belongs to a site, but holds no cluster of its own.</summary>
    public static bool IsErased(IFileSystem files, string root) =>
        new RecoveryFiles(files, root, RecoveryFiles.SiteFolder) is var site && !site.Exists(RecordName)
        && !site.Exists(RecoveryFiles.Retired) && files.DirectoryExists(Path.Combine(root, RecoveryFiles.SiteFolder));

    /// <summary>Empty for a new directory, which this creates. It takes the lock for a moment.</summary>
    public ClusterId ReadCluster()
    {
        using DataDirectory directory = Open();
        return directory.Cluster;
    }

    /// <summary>Takes no lock, so that it cannot make a concurrent <c>broker site rejoin</c> fail.</summary>
    public ClusterId PeekCluster() => DataDirectory.PeekCluster(_files, Root, options.Id);

    /// <summary>Takes no lock. The result changes whenever the directory retires, is erased or is promoted.</summary>
    /// <returns>The cluster is empty for a retired, staged or new directory.</returns>
    public (bool IsRetired, long? RetiredBy, ClusterId Cluster) PeekState() =>
        IsRetired ? (true, RetiredBy?.Number, ClusterId.Empty)
        : IsStaged || !_files.FileExists(Path.Combine(Root, "meta.json")) ? (false, null, ClusterId.Empty)
        : (false, null, Record?.Cluster ?? PeekCluster());

    public void Save(SiteRecord record) => Site.Write(RecordName, record.Encode());

    public void Retire(SiteRecord by) => Site.Write(RecoveryFiles.Retired, by.Encode());

    /// <summary>Whether the directory has retired in a switch that is undone, or can still be undone.</summary>
    public bool IsNeededBy(SiteRecord latest) => Record is { } own && (latest.CanBeUndone
        ? latest.Replaces(own.Cluster)
        : RetiredBy is { CanBeUndone: true } by && by.Replaces(own.Cluster) && latest.Number > by.Number
            && latest.RoleOf(own.Cluster) != SiteRole.Retired);

    /// <summary>Lets a retired directory serve again, if the record has undone the switch that retired it.</summary>
    public bool TryReinstate(SiteRecord record)
    {
        if (record.CanBeUndone || !IsNeededBy(record))
            return false;
        Save(record);
        Site.Delete(RecoveryFiles.Retired);
        return true;
    }

    /// <summary>Asks the broker to serve again without the store. Takes no lock, because the broker may run.</summary>
    public void RequestResume() => Site.Write(ResumeName(Record!), [1]);

    /// <param name="own">The directory's <see cref="Record"/>.</param>
    public bool IsResumeRequested(SiteRecord own) => Site.Exists(ResumeName(own));

    /// <summary>Carries out <see cref="RequestResume"/>. Call it before the broker reads its role.</summary>
    public bool TryResume()
    {
        if (Record is not { } own || !IsResumeRequested(own))
            return false;
        bool resumes = StoppedBy is not null;
        if (resumes)
        {
            Save(own with { Phase = SitePhase.Closing, Vote = ClosingVote.Resumed });
            if (IsRetired)
                Site.Delete(RecoveryFiles.Retired);
        }

        Site.Delete(ResumeName(own));
        return resumes;
    }

    /// <summary>Deletes the logs, the votes and the identity, but not stray/. Repeat it if interrupted.</summary>
    public void Erase()
    {
        using DataDirectory directory = Open();
        Erase(directory);
    }

    /// <summary>Null if the directory is locked, or is no longer retired.</summary>
    public DataDirectory? TryLockRetired()
    {
        DataDirectory? directory = DataDirectory.TryOpen(_files, Root, options.Id, environment.Random);
        if (IsRetired)
            return directory;
        directory?.Dispose();
        return null;
    }

    /// <inheritdoc cref="Erase()"/>
    public void Erase(DataDirectory directory)
    {
        if (IsRetired)
            Site.Write(ErasingName, directory.Cluster.Value.ToByteArray());
        foreach (PartitionId id in directory.Partitions())
            directory.DeletePartition(id);
        foreach (string name in (string[])["metadata", "votes", "journal", "recovery", SpillFiles.DirectoryName])
        {
            if (_files.DirectoryExists(Path.Combine(Root, name)))
                DirectoryContents.Delete(_files, Path.Combine(Root, name));
        }

        // Until the last two steps, the directory stays one that no broker opens.
        DeleteFiles("history.0", "history.1", "power", "recovery-required", ImageCopyFile.Name);
        DeleteFiles("meta.json");
        foreach (string name in (string[])[ErasingName, RecordName, RecoveryFiles.Standby, RecoveryFiles.Retired])
        {
            if (Site.Exists(name))
                Site.Delete(name);
        }
    }

    // With the number in its name, a request cannot outlast its move.
    private static string ResumeName(SiteRecord own) => $"resume-{own.Number}";

    private void DeleteFiles(params string[] names)
    {
        foreach (string path in names.Select(name => Path.Combine(Root, name)).Where(_files.FileExists))
            _files.DeleteFile(path);
        _files.FlushDirectory(Root);
    }

    private DataDirectory Open() => DataDirectory.Open(_files, Root, options.Id, environment.Random);
}
