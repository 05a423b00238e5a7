namespace Broker.Replication;

/// <summary>
/// Notices when a peer stops sending, relative to its recent pace. A killed process is silent for some milliseconds
/// before its sockets close. This is only a reason to check: load may just have ended. One writer, any readers.
/// </summary>
internal sealed class PeerActivity(TimeProvider time, IPeerConnection? connection = null)
{
    /// <summary>How much of a long gap is remembered after each further frame.</summary>
    private const double Decay = 0.875;

    private static readonly TimeSpan Jitter = TimeSpan.FromMilliseconds(2);

    private long _lastFrame = time.GetTimestamp();
    private long _usualGapTicks = TimeSpan.TicksPerSecond;
    private int _unansweredPings;

    public TimeSpan Silence => time.GetElapsedTime(Volatile.Read(ref _lastFrame));

    public bool IsOverdue => Silence > TimeSpan.FromTicks(2 * Volatile.Read(ref _usualGapTicks)) + Jitter;

    public bool HasUnreadData => connection is { HasUnreadData: true };

    /// <summary>
    /// Called before each ping. Counts pings as well as time, because a stalled process sent none to respond to.
    /// </summary>
    public bool HasTimedOut(TimeSpan pingInterval, TimeSpan limit) =>
        pingInterval * Interlocked.Increment(ref _unansweredPings) >= limit && Silence > limit;

    /// <summary>Any thread. Ends the silence without a frame, because the connection is known to work.</summary>
    public void Confirm()
    {
        Volatile.Write(ref _unansweredPings, 0);
        Volatile.Write(ref _lastFrame, time.GetTimestamp());
    }

    public void Received()
    {
        Volatile.Write(ref _unansweredPings, 0);
        long now = time.GetTimestamp();
        long gap = time.GetElapsedTime(_lastFrame, now).Ticks;
        Volatile.Write(ref _usualGapTicks, Math.Max(gap, (long)(_usualGapTicks * Decay)));
        Volatile.Write(ref _lastFrame, now);
    }
}
