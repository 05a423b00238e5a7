namespace Broker.Storage;

/// <summary>The settings of one log. Immutable: a change of the topic's configs creates a new instance.</summary>
internal sealed record LogOptions
{
    public static readonly LogOptions Default = new();

    /// <summary>A segment is closed before it grows beyond this, unless a single entry is longer.</summary>
    public long SegmentBytes { get; init; } = 1L << 30;

    /// <summary>A segment is closed when it is older than this.</summary>
    public TimeSpan SegmentAge { get; init; } = TimeSpan.FromDays(7);

    /// <summary>Up to this much is taken off <see cref="SegmentAge"/>, a different amount for each segment.</summary>
    public TimeSpan SegmentJitter { get; init; }

    /// <summary>A relaxed log is flushed once this many records are unflushed.</summary>
    public long FlushRecords { get; init; } = long.MaxValue;

    /// <summary>The longest that a relaxed log stays unflushed; zero flushes every write.</summary>
    public TimeSpan FlushInterval { get; init; } = TimeSpan.MaxValue;

    /// <summary>The most that one round writes, so that other logs of a disk loop get their turn.</summary>
    public int RoundBytes { get; init; } = 16 << 20;

    /// <summary>
    /// Flushed bytes this far from the log end are dropped from the page cache, so that their pages are reused. Fresh
    /// pages are expensive on virtual machines. 0 drops nothing.
    /// </summary>
    public long KeptInPageCache { get; init; } = 32L << 20;

    /// <summary>Whether loaded indexes stay in memory, for a log whose size from an offset must stay exact.</summary>
    public bool KeepsIndexes { get; init; }

    /// <summary>The age at which this segment rolls. The jitter is a hash, so that it survives a restart.</summary>
    internal TimeSpan RollAgeOf(Segment segment)
    {
        const ulong goldenRatio = 0x9E3779B97F4A7C15;
        long seed = segment.Header.CreatedAt + ((long)segment.Header.Group.Index << 20);
        ulong most = (ulong)Math.Min(SegmentJitter.Ticks, SegmentAge.Ticks);
        return SegmentAge - TimeSpan.FromTicks((long)Math.BigMul(unchecked((ulong)seed * goldenRatio), most, out _));
    }
}
