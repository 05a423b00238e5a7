using Broker.Model;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// The progress of one partition. A lane copies it while it has a cursor. Any failure drops the cursor, and only a new
/// <see cref="TailCheck"/> gives it another. Thread-safe.
/// </summary>
internal sealed class CopiedPartition(CopiedTopic topic, int index)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProblemDelay = TimeSpan.FromSeconds(10);

    private CopyCursor? _cursor;
    private long _failedAt;
    private long _sourceEnd = -1;
    private long? _firstEnd;
    private volatile OffsetGaps _gaps = OffsetGaps.None;

    public CopiedTopic Topic => topic;

    public TopicPartition Name { get; } = new(topic.Name, index);

    public CopyCursor? Cursor => topic.IsActive ? Volatile.Read(ref _cursor) : null;

    /// <summary>The target's committed end offset.</summary>
    public long Copied { get; private set; }

    /// <summary>The source's offsets that are neither copied nor skipped; null until it is known.</summary>
    public long? Lag => Volatile.Read(ref _sourceEnd) is >= 0 and long end ? _gaps.Distance(Copied, end) : null;

    /// <summary>Whether the target has accepted all that the source had at this run's first check.</summary>
    public bool HasCaughtUp { get; private set; }

    /// <summary>The source's log start at this run's first check. The copy must get all records from there.</summary>
    public long? FirstStart { get; private set; }

    public bool IsAtOpenTransaction { get; private set; }

    /// <summary>The last failure, until the copy has succeeded again.</summary>
    public CopyObstacle? Obstacle { get; private set; }

    public bool IsDue => topic.IsActive && Cursor is null && (Obstacle is null
        || topic.Clock.GetElapsedTime(_failedAt) >= (Obstacle.IsProblem ? ProblemDelay : RetryDelay));

    public void Start(LogEnds ends)
    {
        (Copied, _gaps) = (ends.Copied, ends.Source.Gaps);
        _firstEnd ??= ends.HighWatermark;
        FirstStart ??= ends.LogStart;
        Observe(ends.LastStable, ends.HighWatermark);
        Volatile.Write(ref _cursor, new(this, ends));
    }

    public void Observe(long lastStable, long highWatermark)
    {
        IsAtOpenTransaction = Copied >= lastStable && lastStable < highWatermark;
        Volatile.Write(ref _sourceEnd, highWatermark);
    }

    public void Advance(CopyCursor cursor, long copied)
    {
        if (Cursor == cursor)
            (Copied, Obstacle, HasCaughtUp) = (copied, null, copied >= _firstEnd);
    }

    /// <param name="cursor">The one that failed; null for a check.</param>
    public void Fail(CopyCursor? cursor, CopyObstacle obstacle)
    {
        if (Cursor != cursor)
            return;

        // A problem stays until a success, or it would be reported again after each lost connection.
        Obstacle = Obstacle is { IsProblem: true } && !obstacle.IsProblem ? Obstacle : obstacle;
        _failedAt = topic.Clock.GetTimestamp();
        Interlocked.CompareExchange(ref _cursor, null, cursor);
    }
}

/// <summary>A partition's position between two checked leaders. Only one lane changes it.</summary>
internal sealed class CopyCursor(CopiedPartition partition, LogEnds ends)
{
    public CopiedPartition Partition => partition;

    public Route Source => ends.Source;

    public Route Target => ends.Target;

    public bool IsCurrent => partition.Cursor == this;

    /// <summary>The target's end offset once the requests in flight have succeeded.</summary>
    public long End { get; set; } = ends.Copied;

    public long LogStart { get; set; } = ends.LogStart;

    public long FetchOffset => Math.Max(End, LogStart);

    /// <summary>The timestamp of the last request to the target; 0 before the first.</summary>
    public long SentAt { get; set; }

    /// <summary>The timestamp of the last fetch that returned records.</summary>
    public long ServedAt { get; set; }

    public void Fail(CopyObstacle obstacle) => partition.Fail(this, obstacle);
}
