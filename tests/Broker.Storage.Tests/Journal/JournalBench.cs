using Broker.Model;
using Broker.Simulation.Disks;
using Broker.Storage.Tests.Logs;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Storage.Tests.Journal;

/// <summary>A data directory with several logs on one disk loop. It remembers what they acknowledged.</summary>
internal sealed class JournalBench : IDisposable
{
    public const int Partitions = 3;

    private readonly IFileSystem _files;
    private readonly string _root;
    private readonly List<string>[] _acknowledged = [[], [], []];
    private FlushPlanner _planner = null!;
    private int _boots;
    private int _term = 1;

    public JournalBench(int seed = 1, bool isEnabled = true)
        : this(new SimulatedFileSystem(new Random(seed)) { KeepsUnflushed = false }, "/data", isEnabled)
    {
    }

    public JournalBench(IFileSystem files, string root, bool isEnabled = true)
    {
        (_files, _root, IsEnabled) = (files, root, isEnabled);
        Start();
        for (int i = 0; i < Partitions; i++)
            Resources.Journal.RecordVote(IdOf(i), new Term(1), new BrokerId(1));
        Resources.Journal.Flush();
        Round(10, 10, 10);
    }

    public SimulatedFileSystem Disk => (SimulatedFileSystem)_files;

    public bool IsEnabled { get; set; }

    /// <summary>Writes as a bulk thread does, which leaves a log with a pending truncation to the disk loop.</summary>
    public bool BypassesJournal { get; set; }

    public long MaxBytes { get; set; } = 128 << 10;

    public DataDirectory Directory { get; private set; } = null!;

    public LogResources Resources { get; private set; } = null!;

    public SharedJournal Shared { get; private set; } = null!;

    public JournalWriter Writer => Shared.Writers[0];

    public PartitionLog[] Logs { get; } = new PartitionLog[Partitions];

    public bool AnyAbstains => Logs.Any(Abstains);

    public static PartitionId IdOf(int partition) => new(LogBench.Group.Topic, partition);

    public static bool Abstains(PartitionLog log) => log.Recovery.HasUncertainTail || log.Damage is not null;

    public string FirstSegmentOf(int partition) => $"{Directory.PartitionPath(IdOf(partition))}/{1:D20}.log";

    public void Start(bool opensLogs = true)
    {
        Directory = DataDirectory.Open(_files, _root, new BrokerId(1), new Random(1));
        Resources = new LogResources
        {
            FileSystem = _files,
            OpenFiles = new OpenFiles(_files, 2),
            TailCache = new TailCacheBudget(0),
            Journal = Directory.OpenVotes(),
            Reserve = DiskReserve.Open(_files, _root, 0),
            Time = new FakeTimeProvider(),
            Logger = NullLogger.Instance,
        };
        Directory.BeginWriting($"boot-{_boots}", Resources.Journal);
        _planner = new FlushPlanner(_files, _root);
        Shared = SharedJournal.Open(Resources, Directory, MaxBytes);
        Shared.AddWriter(() => { });
        if (IsEnabled)
            Shared.Maintain();
        for (int i = 0; opensLogs && i < Partitions; i++)
            Open(i);
    }

    public void Crash(bool losesPower = true)
    {
        Disk.BeforeOperation = null;
        _boots += losesPower ? 1 : 0;
        if (losesPower)
            Disk.Restart();
        else
            Disk.RestartProcess();
    }

    /// <summary>Appends an entry of each size, unless it is 0, to the log at that position, and flushes.</summary>
    public void Round(params int[] sizes)
    {
        var written = new List<(int Partition, string Entry, WriteOutcome Outcome)>();
        for (int i = 0; i < sizes.Length; i++)
        {
            if (sizes[i] == 0)
                continue;
            LogEntry entry = LogBench.Make(Logs[i], EntryKind.Data, _term, sizes[i], 1, -1);
            Logs[i].Append(entry);
            WriteOutcome? bypassed = BypassesJournal ? Logs[i].TryWriteWithoutJournal() : null;
            written.Add((i, Describe(entry), bypassed ?? Logs[i].WritePending()));
            entry.Buffer.Release();
            Logs[i].CollectDirty(_planner);
        }

        _planner.Flush();
        foreach ((int i, string entry, WriteOutcome outcome) in written)
        {
            Logs[i].Flushed(outcome);
            if (!outcome.IsJournaled)
                Logs[i].RecordProgress(outcome.LastIndex);
            _acknowledged[i].Add(entry);
        }
    }

    /// <summary>A new leader replaces the last entry.</summary>
    public void Truncate(int partition)
    {
        _term++;
        int last = _acknowledged[partition].Count;
        if (last == 0)
            return;
        _acknowledged[partition].RemoveAt(last - 1);
        Logs[partition].TruncateFrom(new LogIndex(last), new Offset(last - 1));
    }

    public void Recreate(int partition)
    {
        _term++;
        _acknowledged[partition].Clear();
        Logs[partition].Delete();
        Resources.Journal.RecordVote(IdOf(partition), new Term(_term), new BrokerId(1));
        Resources.Journal.Flush();
        Open(partition);
    }

    /// <summary>Checks the logs against what they acknowledged, then counts all that survived as such.</summary>
    public void AssertNothingLost(bool unlessAbstaining = false)
    {
        for (int i = 0; i < Partitions; i++)
        {
            List<string> found = [.. Logs[i].Replay(Logs[i].FirstIndex).Select(Describe)];
            int required = unlessAbstaining && Abstains(Logs[i]) ? found.Count : int.MaxValue;
            Assert.Equal(_acknowledged[i].Take(required), found.Take(_acknowledged[i].Count));
            Assert.True(unlessAbstaining || Logs[i].Damage is null, $"{Logs[i].Damage}");
            _acknowledged[i] = found;
        }
    }

    public void AssertSurvivesPowerLoss()
    {
        Crash();
        Start();
        AssertNothingLost();
        Assert.False(AnyAbstains);
    }

    public void Dispose()
    {
        Array.ForEach(Logs, log => log.Dispose());
        Shared.Dispose();
        Resources.OpenFiles.Dispose();
        Resources.Journal.Dispose();
        Directory.Dispose();
    }

    private static string Describe(LogEntry entry) => $"{entry.Index} {entry.Term} {Crc32C.Compute(entry.Frame.Span)}";

    private void Open(int partition)
    {
        PartitionId id = IdOf(partition);
        Logs[partition] = PartitionLog.Open(
            Resources, Directory.MakePartition(id), id, Directory.Incarnation, new() { SegmentBytes = 300_000 });
        Resources.Journal.RecordFilled(id);
        Logs[partition].UseJournal(Writer);
    }
}
