using Broker.Raft;

namespace Broker.Replication;

/// <summary>How a broker runs its groups.</summary>
internal sealed record ReplicaHostOptions
{
    public static readonly ReplicaHostOptions Default = new();

    /// <summary>
    /// Raft's timeouts in ticks, and the limits on entries in flight to one follower. A group hibernates as soon as it
    /// has caught up, unless <see cref="RaftOptions.SleepTicks"/> is 0.
    /// </summary>
    public RaftOptions Raft { get; init; } = RaftOptions.Default;

    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// A follower that has not caught up with the leader's log end for this long leaves the ISR
    /// (replica.lag.time.max.ms).
    /// </summary>
    public TimeSpan LagLimit { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Retention stops waiting for a lagging replica that has made no progress for this long, for example because it is
    /// offline or its disk is full. That replica installs a snapshot later.
    /// </summary>
    public TimeSpan RebuildDelay { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long a busy leader may batch small appends for a follower that their commit does not need. Zero sends them
    /// at once.
    /// </summary>
    public TimeSpan SpareLinger { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The number of owner loops; 0 means one per processor.</summary>
    public int OwnerLoops { get; init; }

    /// <summary>The loss or return of a peer wakes this many inactive groups of a loop at a time.</summary>
    internal int MaxRecoveringGroups { get; init; } = 512;

    /// <summary>A hibernating group counts as active for this long after its last use.</summary>
    internal TimeSpan ActivePeriod { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Loops that write and flush, with threads for small appends, bulk writes and the journal.</summary>
    public int DiskLoops { get; init; } = 2;

    /// <summary>A log with more bytes waiting than this is written by its disk loop's bulk thread.</summary>
    internal long BulkWriteBytes { get; init; } = 128 << 10;

    /// <summary>An append with more bytes than this goes to its follower on a separate connection.</summary>
    internal long LargeAppendBytes => BulkWriteBytes / 2;

    /// <summary>The maximum number of proposals in flight per group. Further ones are rejected.</summary>
    public int MaxProposals { get; init; } = 16 * 1024;

    /// <summary>The maximum bytes of proposals in flight per group.</summary>
    public long MaxProposalBytes { get; init; } = 64L << 20;

    /// <summary>
    /// Entries of peers that are not on disk yet, all groups together, in bytes. Half as much again is allowed for the
    /// entries that this broker appends as a leader.
    /// </summary>
    public long PeerMemoryBytes { get; init; } = 256L << 20;

    /// <summary>How many bytes per second lagging followers may gain on their leaders through disk reads.</summary>
    public long CatchUpBytesPerSecond { get; init; } = 128L << 20;

    /// <summary>Whether that rate also counts the reads that only keep up with new writes.</summary>
    public bool IsCatchUpLimitHard { get; init; }

    /// <summary>The maximum number of queued reads of snapshot chunks. Further ones are dropped and retried.</summary>
    public int MaxCatchUpReads { get; init; } = 1024;

    /// <summary>
    /// Whether the caller reports with <see cref="ReplicaHost.CompleteStartup"/> that its first replicas have started.
    /// Until then the host opens logs on extra threads, sends no broker heartbeats, and its replicas wait longer for
    /// a leader. Idle groups on other brokers therefore keep hibernating.
    /// </summary>
    public bool HasStartupPhase { get; init; }

    /// <summary>
    /// The time between the starts of two scrub passes, each of which reads all flushed data. Zero disables the scrub.
    /// </summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromDays(7);

    /// <summary>The scrub's read throttle.</summary>
    public long ScrubBytesPerSecond { get; init; } = 16L << 20;

    /// <summary>How long compaction pauses once no log is due. Zero disables compaction on this broker.</summary>
    public TimeSpan CompactionInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How many logs are compacted at once.</summary>
    public int CompactionThreads { get; init; } = 1;

    /// <summary>The threads of each disk loop that write large appends.</summary>
    public int BulkWriters { get; init; } = 1;

    /// <summary>The throttle on compaction's reads and writes combined.</summary>
    public long CompactionBytesPerSecond { get; init; } = 64L << 20;

    /// <summary>How often the logs' flush marks are persisted while they are being written.</summary>
    public TimeSpan MarkInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How often relaxed logs are flushed.</summary>
    public TimeSpan RelaxedFlushInterval { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>A relaxed log is also flushed as soon as it has this many unflushed bytes.</summary>
    public long RelaxedFlushBytes { get; init; } = 64L << 20;

    /// <summary>How often the free disk space is measured.</summary>
    public TimeSpan DiskLook { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How often writes are retried on a full disk.</summary>
    public TimeSpan FullDiskRetry { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Files of logs that were not used for this long, or at most twice as long, are closed.</summary>
    public TimeSpan UnusedFileLimit { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long pending proposals wait for their outcome after this replica loses leadership.</summary>
    public TimeSpan UncertainLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A checkpoint is due when this many bytes were written since the last one.</summary>
    public long CheckpointBytes { get; init; } = 64L << 20;

    /// <summary>The minimum time between checkpoints that <see cref="CheckpointBytes"/> triggers.</summary>
    public TimeSpan ShortestCheckpointInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A checkpoint is also due when the last one is this old and anything was written since.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(60);

    internal int InTicks(TimeSpan time) => Math.Max(1, (int)Math.Ceiling(time / Tick));
}
