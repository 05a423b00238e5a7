using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Health;
using Broker.Server.Partitions.Reading;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>A broker's data directory and the resources that all of its logs share.</summary>
internal sealed class NodeStorage : IDisposable
{
    /// <summary>
    /// Records leave 1% of the disk free, so that consumers can commit and acknowledge while they work off a backlog.
    /// This caps that space, as a multiple of <c>disk.reserve.bytes</c>.
    /// </summary>
    private const int HeadroomReserves = 16;

    private const int SegmentsPerDisk = 32;

    private readonly DataDirectory _directory;
    private readonly VoteJournal _votes;
    private readonly OpenFiles _openFiles;
    private readonly DiskReserve? _rootReserve;

    public NodeStorage(DataDirectory directory, BrokerEnvironment environment, BrokerOptions options)
    {
        _directory = directory;
        _votes = OpenVotes(directory, environment);
        Power = directory.BeginWriting(
            PowerMark.WithMounts(environment.BootId, [.. directory.Volumes.Select(environment.MountOf)]), _votes);
        int files = options.Resources.LogFiles;
        _openFiles = new OpenFiles(environment.Files, Math.Min(files, OpenFiles.DefaultCapacity)) { Limit = files };
        long capacity = directory.LogVolumes.Min(environment.Files.TotalBytes);
        long headroom = Math.Min(capacity / 100 / HeadroomReserves, options.DiskReserveBytes) * HeadroomReserves;
        Resources = new LogResources
        {
            FileSystem = environment.Files,
            OpenFiles = _openFiles,
            TailCache = new TailCacheBudget(options.TailCacheBytes),
            ReadAhead = new ReadAheadCache(options.Requests.QueuedResponseBytes / 4),
            Journal = _votes,
            MaxTimestampOf = new BatchTimestamps(options.Resources).MaxOf,
            Former = directory.Former,
            Reserve = DiskReserve.Open(environment.Files, directory.LogVolumes, options.DiskReserveBytes, headroom),
            MaxSegmentBytes = capacity > 0 ? Math.Max(capacity / SegmentsPerDisk, 1 << 20) : long.MaxValue,
            IsMarker = static batch => RecordBatchHeader.Read(batch.Span).Attributes.IsControl,
            StartupFlush = StartupFlush.Run(environment.Files, directory.Root, directory.Partitions()),
            Time = environment.Time,
            Logger = environment.Loggers.CreateLogger("Broker.Storage"),
        };
        try
        {
            if (directory.LogVolumes[0] != Root)
                _rootReserve = DiskReserve.Open(environment.Files, Root, options.DiskReserveBytes);
            Usage = new DiskUsage(
                environment.Files, directory.Volumes, directory.LogVolumes, _rootReserve ?? DiskReserve.None,
                environment.Scheduler, SharedTick.Of(environment.Time));

            // A replay holds the whole journal in memory.
            long maxBytes = Math.Min(options.JournalBytes, HeapShare.Journal.BytesOf(options.Resources));
            SharedJournal = SharedJournal.Open(Resources, directory, maxBytes);
        }
        catch
        {
            Usage?.Dispose();
            CloseFiles();
            throw;
        }
    }

    public SharedJournal SharedJournal { get; }

    public LogResources Resources { get; }

    public DiskUsage Usage { get; }

    /// <summary>The reserve for votes and metadata. It is the logs' too, unless topics/ is on another volume.</summary>
    public DiskReserve RootReserve => _rootReserve ?? Resources.Reserve;

    public PowerMark Power { get; }

    public string Root => _directory.Root;

    public IReadOnlyList<PartitionId> Partitions() => _directory.Partitions();

    /// <summary>The replica host creates a missing directory, and makes the name of an existing one durable.</summary>
    public string DirectoryOf(PartitionId id, out bool exists)
    {
        string path = _directory.PartitionPath(id);
        exists = Resources.FileSystem.DirectoryExists(path);
        return path;
    }

    public void Delete(PartitionId id)
    {
        ForgetFiles(id);
        _directory.DeletePartition(id);
    }

    public string SetAside(PartitionId id)
    {
        ForgetFiles(id);
        return _directory.SetAside(id);
    }

    // A log that failed to open may have left files open. A recreated replica would write to those stale files.
    private void ForgetFiles(PartitionId id) => _openFiles.ForgetBelow(_directory.PartitionPath(id));

    // If the vote journal is lost, the broker's earlier votes and acknowledgements are unknown. It continues under a
    // new incarnation, which abstains in every group until that group has readmitted it.
    private static VoteJournal OpenVotes(DataDirectory directory, BrokerEnvironment environment)
    {
        try
        {
            return directory.OpenVotes();
        }
        catch (VoteJournalDamagedException lost)
        {
            string? kept = directory.BeginNewLife(environment.Random);
            ILogger logger = environment.Loggers.CreateLogger("Broker.Storage");
            NodeLog.VotesLost(logger, lost.Message, directory.Incarnation, kept ?? "nothing");
            return directory.OpenVotes();
        }
    }

    public void Dispose()
    {
        Usage.Dispose();
        SharedJournal.Dispose();
        CloseFiles();
    }

    private void CloseFiles()
    {
        Resources.Reserve.Dispose();
        _rootReserve?.Dispose();
        _openFiles.Dispose();
        _votes.Dispose();
    }
}
