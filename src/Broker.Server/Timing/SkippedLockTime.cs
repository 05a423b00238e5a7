namespace Broker.Server.Timing;

/// <summary>How a test's skipped time affects the locks of jobs. Any thread reads it.</summary>
internal sealed class SkippedLockTime
{
    private long _ticks;

    /// <summary>It never decreases. When it grows, the existing timed locks expire that much earlier.</summary>
    public TimeSpan Total => new(Volatile.Read(ref _ticks));

    /// <summary>The members that would have renewed their locks meanwhile, and so keep them.</summary>
    public IReadOnlySet<string> Renewing { get; set; } = new HashSet<string>();

    public void Add(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
}
