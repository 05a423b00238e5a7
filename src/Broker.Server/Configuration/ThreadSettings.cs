using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>The settings for thread counts, and how their defaults follow from the cores and the heap.</summary>
internal static class ThreadSettings
{
    private const long MiB = 1 << 20;

    /// <summary>Every thread has buffers of its own, so a small heap is run like a host with fewer cores.</summary>
    private const long HeapPerCore = 32 * MiB;

    // Either kind of thread can need 1/48 of the heap, up to 256 MiB, to decompress one batch.
    private const long HeapPerReadThread = 1024 * MiB;
    private const long HeapPerDecompressionThread = 2048 * MiB;

    /// <summary>A compaction thread has a key table of 128 MiB, and decompresses batches.</summary>
    private const long HeapPerCompactionThread = 4096 * MiB;

    /// <summary>A smaller key table would need many more passes than another thread saves.</summary>
    private const long MinKeyTableBytes = 32 * MiB;

    /// <summary>A bulk writer has a buffer of 4 MiB.</summary>
    private const long HeapPerBulkWriter = 256 * MiB;

    private const int MaxCompactionThreads = 16;
    private const int MinReadThreads = 4;
    private const string Derived = "0: [derived from the cores](limits.md#threads).";

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<ThreadCounts> Section =
        new(Table, o => o.Threads, (o, v) => o with { Threads = v });

    public static readonly Setting<int> Network = SettingKind.Integer(
        "num.network.threads", 0, 0, 1024,
        $"Threads that serve client and peer sockets, and handle requests, for all listeners together; {Derived}")
        .Declare(Section, (o, v) => o with { Network = v }, Local);

    public static readonly Setting<int> GroupLoops = SettingKind.Integer(
        "num.group.loops", 0, 0, 1024, $"Loops that run the partitions' Raft groups in parallel; {Derived}")
        .Declare(Section, (o, v) => o with { GroupLoops = v }, Local);

    public static readonly Setting<int> Decompression = SettingKind.Integer(
        "num.decompression.threads", 0, 0, 64,
        $"Threads for batches that are expensive to decompress or recompress; {Derived}")
        .Declare(Section, (o, v) => o with { Decompression = v }, Local);

    public static readonly Setting<int> Compaction = SettingKind.Integer(
        "log.cleaner.threads", 0, 0, int.MaxValue,
        "Threads that compact logs, and share the log cleaner's memory and rate. At most 16 run, and one for each "
        + "32 MiB of that memory; 0: one, unless `host.scaling.enable` is set.")
        .Declare(Section, (o, v) => o with { Compaction = v }, Local);

    public static readonly Setting<bool> ScalesWithHost = SettingKind.Flag(
        "host.scaling.enable", false,
        "Raise the default sizes of the caches, and the log cleaner's threads, memory and rate, with the cores and "
        + "the heap. Configured values are kept.")
        .Declare(Section, (o, v) => o with { ScalesWithHost = v }, Local);

    /// <summary>A host's defaults. More loops than its cores can run only make rounds and flushes smaller.</summary>
    public static ThreadCounts DefaultsFor(int processors, long heapBytes)
    {
        int cores = (int)Math.Min(processors, Math.Max(4, heapBytes / HeapPerCore));
        return new ThreadCounts(
            Network: Math.Clamp(cores / 2, 1, 32),
            GroupLoops: Math.Clamp(cores / 2, 1, 64),
            DiskLoops: cores < 4 ? 1 : Math.Clamp(cores / 4, 2, 16),
            Read: (int)Math.Clamp(Math.Min(cores / 2, heapBytes / HeapPerReadThread), MinReadThreads, 64),
            Decompression: (int)Math.Clamp(Math.Min(cores / 4, heapBytes / HeapPerDecompressionThread), 1, 16),
            Compaction: (int)Math.Clamp(
                Math.Min(cores / 4, heapBytes / HeapPerCompactionThread), 1, MaxCompactionThreads),
            BulkWriters: cores < 4 ? 1 : (int)Math.Clamp(Math.Min(cores, heapBytes / HeapPerBulkWriter), 1, 64));
    }

    /// <summary>Fills in the host's counts where none is set, and scales the defaults that follow them.</summary>
    public static BrokerOptions Apply(BrokerOptions options, ThreadCounts host)
    {
        options = HostScaling.Apply(options, host);
        int maxCompaction = (int)Math.Clamp(options.Compaction.TableBytes / MinKeyTableBytes, 1, MaxCompactionThreads);
        ThreadCounts set = options.Threads;
        var threads = new ThreadCounts(
            Or(set.Network, host.Network),
            Or(set.GroupLoops, host.GroupLoops),
            host.DiskLoops,
            host.Read,
            Or(set.Decompression, host.Decompression),
            Math.Clamp(set.Compaction, 1, maxCompaction),
            host.BulkWriters,
            set.ScalesWithHost);
        int journals = options.Given.ContainsKey(Settings.JournalBytes.Key) ? 1 : Math.Max(1, threads.DiskLoops / 2);
        return options with { Threads = threads, JournalBytes = options.JournalBytes * journals };

        static int Or(int given, int fallback) => given > 0 ? given : fallback;
    }
}

/// <summary>How many threads or loops of each kind a broker runs; 0 where the default applies.</summary>
internal readonly record struct ThreadCounts(
    int Network, int GroupLoops, int DiskLoops, int Read, int Decompression, int Compaction, int BulkWriters,
    bool ScalesWithHost = false)
{
    public int BulkWritersPerLoop => Math.Clamp(BulkWriters / Math.Max(1, DiskLoops), 1, 4);
}
