using System.Collections.Immutable;
using System.Globalization;
using Broker.Model;

namespace Broker.Storage;

// ROOT/lock                          held while a broker runs on it
// ROOT/meta.json                     the directory's identity; written last during the first start
// ROOT/power                         the boot id and mounts, or a clean-shutdown mark, to detect a power loss
// ROOT/history.0, history.1          the progress of all brokers' directories, to detect a rollback (Broker.Server)
// ROOT/votes/                        terms, votes and flush marks of all partition groups
// ROOT/journal/                      recent small appends of all logs, until their segments are flushed
// ROOT/metadata/                     the metadata log, on voters
// ROOT/metadata.copy                 the metadata image, to start without the quorum (Broker.Server)
// ROOT/topics/<topic id>/<index>/    one replica's log
// ROOT/recovery/                     the state of a recovery from the loss of a majority (Broker.Server)
// ROOT/site/                         the role of a broker with a site.name (Broker.Tiering)
// ROOT/crashes/                      the latest crash reports (Broker.Server)
// ROOT/transient/                    the overflow of transient queues (Broker.Server)
// ROOT/rehearsal/                    may be left by an earlier release; ignored
// ROOT/damaged/votes-<n>/            the remains of a lost vote journal; never deleted
// ROOT/damaged/metadata-<n>/         a corrupt metadata log; never deleted
// ROOT/stray/<n>-<topic id>-<index>/ replicas that the metadata does not list; never deleted
// Any of the directories may be a link or a mount point.

/// <summary>One broker's data directory: its identity, its lock and its layout.</summary>
internal sealed class DataDirectory : IJournalDirectory, IDisposable
{
    internal const string StrayName = "stray";

    /// <summary>The root's entries, up to the first dot or hyphen of their names.</summary>
    private static readonly string[] OwnNames =
    [
        "lock", "meta", "power", "history", "votes", "journal", "metadata", "topics", "recovery", "site", "crashes",
        "transient", "rehearsal", "damaged", "probe", DiskReserve.FileName, StrayName,
    ];

    private readonly IFileSystem _files;
    private readonly IDisposable _lock;
    private readonly Lock _identityGate = new();

    // Deleted or stray replicas whose directory stays, because it is a link or a mount point.
    private ImmutableHashSet<PartitionId> _emptied = [];
    private DirectoryIdentity _identity;

    private DataDirectory(IFileSystem files, string root, IDisposable held, DirectoryIdentity identity)
    {
        _files = files;
        _lock = held;
        _identity = identity;
        Root = root;
        Volumes = LogVolumes = [root];
    }

    public string Root { get; }

    /// <summary>One directory on each file system that held data at the start, beginning with the root.</summary>
    public IReadOnlyList<string> Volumes { get; private set; }

    /// <summary>The same for logs only, beginning with the file system that new topics go to.</summary>
    public IReadOnlyList<string> LogVolumes { get; private set; }

    /// <summary>Empty until the broker has joined a cluster.</summary>
    public ClusterId Cluster => _identity.Cluster;

    /// <summary>
    /// A random id, generated whenever the broker starts with an empty directory or has lost its vote journal.
    /// </summary>
    public Incarnation Incarnation => _identity.Incarnation;

    /// <summary>Earlier incarnations, oldest first. Their votes are lost, but their logs are still here.</summary>
    public ImmutableArray<Incarnation> Former => _identity.Former;

    /// <summary>The incarnation that was created with the empty directory.</summary>
    public Incarnation First => Former.IsEmpty ? Incarnation : Former[0];

    public int JournalFiles => _identity.JournalFiles;

    /// <summary>
    /// Whether replicas have run here at a higher feature level than the stored metadata shows. An old release would
    /// trust that metadata, so meta.json then has a format that it refuses.
    /// </summary>
    public bool IsAheadOfMetadata => _identity.IsAheadOfMetadata;

    public string MetadataPath => MetadataPathIn(Root);

    private string VotesPath => Path.Combine(Root, "votes");

    private string TopicsPath => Path.Combine(Root, "topics");

    public static string MetadataPathIn(string root) => Path.Combine(root, "metadata");

    /// <summary>Locks the directory and reads its identity, or initializes it for this broker if it is empty.</summary>
    /// <exception cref="DataDirectoryException">It is locked, is not this broker's, or has lost topics/.</exception>
    public static DataDirectory Open(IFileSystem files, string path, BrokerId broker, Random random) =>
        TryOpen(files, path, broker, random) ?? throw new DataDirectoryException(
            $"Data directory {Path.GetFullPath(path)} is in use by another broker process; stop that one, or give "
            + "this one another data.dir.");

    /// <summary>Like <see cref="Open"/>, but returns null if the directory is locked.</summary>
    /// <exception cref="DataDirectoryException">It is not this broker's, or it has lost topics/.</exception>
    public static DataDirectory? TryOpen(IFileSystem files, string path, BrokerId broker, Random random)
    {
        string root = Path.GetFullPath(path);
        KeptDirectories.Make(files, root);
        if (files.TryLock(Path.Combine(root, "lock")) is not { } held)
            return null;
        try
        {
            string meta = MetaPath(root);
            // A crashed process may have left unflushed directory entries, including that of the root itself.
            FlushParent(files, root);
            files.FlushDirectory(root);
            DirectoryIdentity identity = files.FileExists(meta)
                ? Read(files, meta, broker)
                : Found(files, root, new DirectoryIdentity(ClusterId.Empty, broker, Incarnation.New(random)));
            var directory = new DataDirectory(files, root, held, identity);
            MissingLogs.Verify(files, root);
            KeptDirectories.Make(files, directory.TopicsPath);
            directory.AttachVolumes();
            directory.Restrict();
            return directory;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Checks, without locking or writing, that the directory is this broker's or can become so.</summary>
    /// <exception cref="DataDirectoryException">It is not, or it has lost topics/.</exception>
    public static void Verify(IFileSystem files, string path, BrokerId broker) => PeekCluster(files, path, broker);

    /// <summary>Like <see cref="Verify"/>, and returns the directory's cluster id; empty if it has none.</summary>
    /// <exception cref="DataDirectoryException">It is not this broker's, or it has lost topics/.</exception>
    public static ClusterId PeekCluster(IFileSystem files, string path, BrokerId broker)
    {
        string root = Path.GetFullPath(path);
        if (!files.FileExists(MetaPath(root)))
        {
            RequireNoTopics(files, root);
            return ClusterId.Empty;
        }

        DirectoryIdentity identity = Read(files, MetaPath(root), broker);
        MissingLogs.Verify(files, root);
        return identity.Cluster;
    }

    /// <summary>The broker that a directory belongs to; none if its identity cannot be read. Takes no lock.</summary>
    public static BrokerId PeekBroker(IFileSystem files, string root)
    {
        try
        {
            return DirectoryIdentity.Decode(ReadAll(files, MetaPath(root))).Broker;
        }
        catch (Exception unreadable) when (unreadable is FormatException or IOException)
        {
            return BrokerId.None;
        }
    }

    /// <summary>Reads an existing meta.json without locking the directory.</summary>
    /// <exception cref="DataDirectoryException">It is unreadable, or is not this broker's.</exception>
    public static (ClusterId Cluster, Incarnation Incarnation) PeekIdentity(
        IFileSystem files, string root, BrokerId broker)
    {
        DirectoryIdentity identity = Read(files, MetaPath(root), broker);
        return (identity.Cluster, identity.Incarnation);
    }

    /// <summary>Records the broker's cluster id; durable on return.</summary>
    /// <exception cref="DataDirectoryException">The directory belongs to another cluster.</exception>
    public void JoinCluster(ClusterId cluster)
    {
        if (Cluster == cluster)
            return;
        if (!Cluster.IsEmpty)
        {
            throw new DataDirectoryException(
                $"Data directory {Root} belongs to cluster {Cluster}, but the metadata voters belong to cluster "
                + $"{cluster}; correct metadata.voters, or give this broker another data.dir.");
        }

        ReplaceCluster(cluster);
    }

    /// <summary>Moves this directory to a cluster that was recovered from its own; durable on return.</summary>
    public void ReplaceCluster(ClusterId cluster) => Change(identity => identity with { Cluster = cluster });

    public void SetJournalFiles(int count) => Change(identity => identity with { JournalFiles = count });

    /// <summary>Durable on return. Any thread.</summary>
    public void SetAheadOfMetadata(bool isAhead) => Change(identity => identity with { IsAheadOfMetadata = isAhead });

    /// <summary>Reads the shared journal without the lock; null if there is no readable meta.json.</summary>
    internal static JournalContents? ReadJournal(IFileSystem files, string root)
    {
        if (!files.FileExists(MetaPath(root)))
            return null;

        try
        {
            var identity = DirectoryIdentity.Decode(ReadAll(files, MetaPath(root)));
            Incarnation first = identity.Former.FirstOrDefault(identity.Incarnation);
            return JournalContents.Read(files, root, first, identity.JournalFiles);
        }
        catch (Exception unreadable) when (unreadable is FormatException or DataDirectoryException)
        {
            return null;
        }
    }

    /// <summary>Reads the vote journal for inspection, without locking or writing the directory.</summary>
    internal static VoteJournal ReadVotes(IFileSystem files, string root)
    {
        try
        {
            Incarnation incarnation = DirectoryIdentity.Decode(ReadAll(files, MetaPath(root))).Incarnation;
            return VoteJournal.Read(files, Path.Combine(root, "votes"), incarnation);
        }
        catch (FormatException unreadable)
        {
            throw new DataDirectoryException($"{MetaPath(root)} can't be read: {unreadable.Message}", unreadable);
        }
    }

    /// <exception cref="VoteJournalDamagedException">
    /// The journal is missing or incomplete, so the broker's votes are unknown.
    /// </exception>
    public VoteJournal OpenVotes() => VoteJournal.Open(_files, VotesPath, Incarnation);

    /// <summary>
    /// Starts a new incarnation after the vote journal was lost. Every group then treats this broker as a new member,
    /// which has the old logs but no votes. Durable on return. Returns the path to which the old journal was moved, or
    /// null if there was none.
    /// </summary>
    public string? BeginNewLife(Random random)
    {
        // The identity changes first, so that the old votes are never trusted again, even if they become readable.
        Change(identity => identity with { Incarnation = Incarnation.New(random), Former = Former.Add(Incarnation) });
        string? kept = _files.DirectoryExists(VotesPath) ? KeptDirectories.MoveDamaged(_files, VotesPath) : null;
        KeptDirectories.Make(_files, VotesPath);
        VoteJournal.Create(_files, VotesPath, Incarnation).Dispose();
        return kept;
    }

    /// <summary>Records missing logs, and the boot id, so that the next start can detect a power loss.</summary>
    public PowerMark BeginWriting(string boot, VoteJournal votes)
    {
        MissingLogs.Distrust(_files, this, votes);
        return PowerMark.Begin(_files, Root, boot, votes);
    }

    /// <summary>The replicas in this directory, sorted. Directories with other names are skipped.</summary>
    public IReadOnlyList<PartitionId> Partitions()
    {
        List<PartitionId> found = [];
        foreach (string topic in _files.ListDirectories(TopicsPath))
        {
            if (!TopicId.TryParse(topic, out TopicId id))
                continue;
            foreach (string partition in _files.ListDirectories(Path.Combine(TopicsPath, topic)))
            {
                if (int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int index))
                    found.Add(new PartitionId(id, index));
            }
        }

        found.RemoveAll(id => _emptied.Contains(id) && DirectoryContents.IsDeleted(_files, PartitionPath(id)));
        found.Sort();
        return found;
    }

    /// <summary>Durably creates a replica's directory if it is missing, and returns its path.</summary>
    public string MakePartition(PartitionId id)
    {
        // Flush even if it exists: a previous process may have created it and crashed before the flush.
        string path = PartitionPath(id);
        string topic = Path.GetDirectoryName(path)!;
        _files.CreateDirectory(topic);
        _files.FlushDirectory(TopicsPath);
        _files.CreateDirectory(path);
        _files.FlushDirectory(topic);
        return path;
    }

    /// <summary>Where a replica's files are, or would be.</summary>
    public string PartitionPath(PartitionId id) => Path.Combine(
        TopicsPath, id.Topic.ToString(), id.Index.ToString(CultureInfo.InvariantCulture));

    /// <summary>Deletes a replica's remaining files. Call only after the deletion of its topic is committed.</summary>
    public void DeletePartition(PartitionId id)
    {
        string path = PartitionPath(id);
        if (_files.DirectoryExists(path))
            DirectoryContents.Delete(_files, path);
        CleanUpAfter(id);
    }

    /// <summary>Moves a replica that the metadata does not list to stray/, intact. Returns its new path.</summary>
    public string SetAside(PartitionId id)
    {
        string path = PartitionPath(id);

        // It stays on its volume, since no other may have the space.
        string volume = Array.Find([path, Path.GetDirectoryName(path)!, TopicsPath], _files.IsLinkOrMount) ?? Root;
        string kept = KeptDirectories.Move(
            _files, path, Path.Combine(volume, StrayName), number => $"{number}-{id.Topic}-{id.Index}");
        CleanUpAfter(id);
        return kept;
    }

    public void Dispose() => _lock.Dispose();

    private static DirectoryIdentity Read(IFileSystem files, string meta, BrokerId broker)
    {
        DirectoryIdentity identity;
        try
        {
            identity = DirectoryIdentity.Decode(ReadAll(files, meta));
        }
        catch (FormatException unreadable)
        {
            throw new DataDirectoryException(
                $"{meta} can't be read: {unreadable.Message}. Restore it, or give this broker an empty data.dir: it "
                + "then joins as a new incarnation.",
                unreadable);
        }

        return identity.Broker == broker
            ? identity
            : throw new DataDirectoryException(
                $"Data directory {Path.GetDirectoryName(meta)} belongs to broker {identity.Broker}, not to broker "
                + $"{broker}; correct broker.id or data.dir.");
    }

    private static void RequireNoTopics(IFileSystem files, string root)
    {
        string topics = Path.Combine(root, "topics");
        if (files.DirectoryExists(topics) && files.ListDirectories(topics).Except(["lost+found", StrayName]).Any())
        {
            throw new DataDirectoryException(
                $"Data directory {root} has topics but no meta.json to identify its broker. Restore the file, or give "
                + "this broker an empty data.dir: it then joins as a new incarnation.");
        }
    }

    // The identity is written last, so a directory that has one is completely initialized.
    private static DirectoryIdentity Found(IFileSystem files, string root, DirectoryIdentity identity)
    {
        RequireNoTopics(files, root);
        KeptDirectories.Make(files, Path.Combine(root, "topics"));
        string votes = Path.Combine(root, "votes");
        KeptDirectories.Make(files, votes);
        VoteJournal.Create(files, votes, identity.Incarnation).Dispose();
        Write(files, root, identity);
        return identity;
    }

    private static void Write(IFileSystem files, string root, DirectoryIdentity identity) =>
        DurableFile.Replace(files, MetaPath(root), identity.Encode());

    private static byte[] ReadAll(IFileSystem files, string path)
    {
        using IFile file = files.Open(path, FileMode.Open);
        byte[] bytes = new byte[file.Length];
        int read = file.Read(bytes, 0);
        return bytes[..read];
    }

    // A process that cannot open the parent has not created an entry in it, so there is nothing to flush. Nor has it
    // created a link or a mount point, whose parent may be read-only, as in a container.
    private static void FlushParent(IFileSystem files, string root)
    {
        if (Path.GetDirectoryName(root) is not { Length: > 0 } parent)
            return;
        try
        {
            files.FlushDirectory(parent);
        }
        catch (StorageException refused) when (refused is not FlushFailedException || files.IsLinkOrMount(root))
        {
        }
    }

    private static string MetaPath(string root) => Path.Combine(root, "meta.json");

    private void Change(Func<DirectoryIdentity, DirectoryIdentity> change)
    {
        lock (_identityGate)
        {
            DirectoryIdentity changed = change(_identity);
            if (changed != _identity)
                Write(_files, Root, changed);
            _identity = changed;
        }
    }

    // Flushing each further volume covers what the previous process left there, and includes it in all later flushes.
    private void AttachVolumes()
    {
        if (_files.VolumeOf(Root) is not { } own)
            return;

        string[] logs = [.. Partitions().Select(PartitionPath)];
        IEnumerable<string> topics = logs.Select(log => Path.GetDirectoryName(log)!).Distinct();
        LogVolumes = OnePerVolume([_files.VolumeOf(TopicsPath) == own ? Root : TopicsPath, .. topics, .. logs]);
        string[] others = [VotesPath, MetadataPath, JournalHeader.DirectoryIn(Root)];
        Volumes = OnePerVolume([Root, .. LogVolumes, .. others.Where(_files.DirectoryExists)]);
        foreach (string volume in Volumes.Skip(1))
            _files.FlushFileSystem(volume);

        string[] OnePerVolume(string[] paths) => [.. paths.DistinctBy(_files.VolumeOf)];
    }

    // An earlier release or an operator may have created any of these, and a link's target has another path too.
    private void Restrict()
    {
        _files.Restrict(Root, name => OwnNames.Contains(name.Split('.', '-')[0]));
        foreach (string topic in _files.ListDirectories(TopicsPath).Where(name => TopicId.TryParse(name, out _)))
            _files.Restrict(Path.Combine(TopicsPath, topic), name => name.All(char.IsAsciiDigit));
    }

    private void CleanUpAfter(PartitionId id)
    {
        if (_files.IsLinkOrMount(PartitionPath(id)))
            ImmutableInterlocked.Update(ref _emptied, emptied => emptied.Add(id));

        string topic = Path.GetDirectoryName(PartitionPath(id))!;
        if (!_files.DirectoryExists(topic) || _files.ListDirectories(topic).Count > 0 || _files.IsLinkOrMount(topic))
            return;
        _files.DeleteDirectory(topic);
        _files.FlushDirectory(TopicsPath);
    }
}
