using System.Diagnostics.Metrics;
using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The metrics of a broker's Raft groups.</summary>
internal sealed class ReplicationMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly KeyValuePair<string, object?> _tag;
    private readonly Histogram<double> _flush;
    private long _appendedBytes;
    private long _appended;
    private long _writtenBytes;
    private long _elected;
    private long _caughtUpBytes;

    /// <param name="meter">Owned and disposed by this instance.</param>
    public ReplicationMetrics(
        BrokerId broker, Meter meter, PeerMemory memory, StallMonitor stalls, Func<IReadOnlyList<Replica>> replicas)
    {
        _meter = meter;
        _tag = new KeyValuePair<string, object?>("broker", broker.Value);
        _flush = _meter.CreateHistogram<double>(
            "broker.replication.flush",
            "s",
            "Duration of a shared log flush.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries =
                    [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
            });
        Count("broker.replication.appended", "By", "Bytes appended as leader.", () => _appendedBytes);
        Count("broker.replication.entries", "{entry}", "Entries appended as leader.", () => _appended);
        Count("broker.replication.written", "By", "Bytes written to logs, as leader or follower.", () => _writtenBytes);
        Count("broker.replication.elected", "{election}", "Leader elections won.", () => _elected);
        Gauge("broker.replication.replicas", "{replica}", "Replicas on this broker.", () => replicas().Count);
        Gauge(
            "broker.replication.leaders", "{replica}", "Leaders on this broker.",
            () => replicas().Count(replica => replica.Status.IsLeader));
        Gauge(
            "broker.replication.abstaining", "{replica}", "Replicas that are corrupt or not yet re-replicated.",
            () => replicas().Count(replica => replica.Status.Abstains));
        Gauge(
            "broker.replication.state.lost", "{replica}", "Replicas that cannot lead until their state is restored.",
            () => replicas().Count(replica => replica.Status.LacksState));
        Gauge(
            "broker.replication.storage.full", "{replica}", "Replicas whose disk refuses records.",
            () => replicas().Count(replica => replica.Status.IsStorageFull));
        Gauge(
            "broker.replication.log.start.held", "{replica}", "Leaders whose retention is blocked by a replica.",
            () => replicas().Count(replica => replica.LogStartHolder != BrokerId.None));
        Gauge(
            "broker.replication.changing", "{replica}", "Leaders with a reassignment in progress.",
            () => replicas().Count(IsChanging));
        Count(
            "broker.replication.catch.up", "By", "Bytes read from disk for new or lagging replicas.",
            () => _caughtUpBytes);
        Count("broker.replication.scrubbed", "By", "Bytes verified by the log scrubber.", () => Scrub.Bytes);
        Count("broker.replication.scrub.damaged", "{damage}", "Corruptions found by scrubbing.", () => Scrub.Damaged);
        Gauge(
            "broker.replication.scrub.last", "s", "When the last full scrub finished, in Unix seconds; 0: never.",
            () => Scrub.LastPass);
        Count("broker.replication.compaction.read", "By", "Bytes read by compaction.", () => Compaction.BytesRead);
        Count("broker.replication.compaction.written", "By",
            "Bytes retained by compaction.", () => Compaction.BytesWritten);
        Count("broker.replication.compaction.passes", "{pass}", "Logs compacted.", () => Compaction.Passes);
        Count(
            "broker.replication.compaction.failed", "{pass}", "Incomplete compaction passes.", () => Compaction.Failed);
        Gauge(
            "broker.replication.compaction.backlog", "By", "Uncompacted bytes of the logs that are due for compaction.",
            () => Compaction.Backlog?.Bytes ?? 0);
        Gauge(
            "broker.replication.compaction.delay", "s", "The longest that a log has been due for compaction.",
            () => (long)(Compaction.Backlog?.Age.TotalSeconds ?? 0));
        Gauge("broker.replication.peer.memory", "By", "Received entries that are not on disk yet.", () => memory.Used);
        Observe(stalls);
    }

    public void ObserveUnwritten(PeerMemory memory) => Gauge(
        "broker.replication.leader.memory", "By", "Entries appended as leader that are not on disk yet.",
        () => memory.Used);

    public void ObserveJournal(IReadOnlyList<JournalWriter> writers)
    {
        Count(
            "broker.replication.journal.written", "By",
            "Bytes written to the shared journal, with padding.",
            () => writers.Sum(writer => writer.WrittenBytes));
        Count(
            "broker.replication.journal.appends", "{append}",
            "Log appends made durable through the shared journal.",
            () => writers.Sum(writer => writer.Appends));
        Count(
            "broker.replication.journal.overflows", "{append}",
            "Small log appends flushed separately because the shared journal was full.",
            () => writers.Sum(writer => writer.Overflows));
        Count(
            "broker.replication.journal.checkpoints", "{checkpoint}",
            "Journal files emptied by flushing their segments.",
            () => writers.Sum(writer => writer.Checkpoints));
    }

    public long WrittenBytes => Volatile.Read(ref _writtenBytes);

    public ScrubRecord Scrub { get; } = new();

    public CompactionRecord Compaction { get; } = new();

    public void CountAppended(int bytes)
    {
        Interlocked.Add(ref _appendedBytes, bytes);
        Interlocked.Increment(ref _appended);
    }

    public void CountWritten(long bytes) => Interlocked.Add(ref _writtenBytes, bytes);

    public void CountCaughtUp(long bytes) => Interlocked.Add(ref _caughtUpBytes, bytes);

    public void CountElected() => Interlocked.Increment(ref _elected);

    public void CountFlush(TimeSpan took) => _flush.Record(took.TotalSeconds, _tag);

    public void Dispose() => _meter.Dispose();

    private static bool IsChanging(Replica replica) =>
        replica.Status is { IsLeader: true, Configuration: { } members }
        && (members.IsJoint || !members.Learners.IsEmpty);

    private void Observe(StallMonitor stalls)
    {
        Count("broker.replication.stalls", "{stall}", "Times that this broker stalled.", () => stalls.Stalls);
        _meter.CreateObservableGauge(
            "broker.replication.election.backoff", () => new Measurement<double>(stalls.Backoff.TotalSeconds, _tag),
            "s", "Time added to election timeouts after repeated stalls.");
    }

    private void Count(string name, string unit, string description, Func<long> read) =>
        _meter.CreateObservableCounter(name, () => new Measurement<long>(read(), _tag), unit, description);

    private void Gauge(string name, string unit, string description, Func<long> read) =>
        _meter.CreateObservableGauge(name, () => new Measurement<long>(read(), _tag), unit, description);
}
