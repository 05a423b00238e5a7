using Broker.Server.Partitions;

namespace Broker.Server.Services;

/// <summary>
/// For how long one connection has been retrying for partitions that this broker sees as offline. Their majority may be
/// working beyond a network partition, but stock clients keep asking the broker that they are connected to. So a
/// client that keeps retrying is sent to each of the other replicas in turn (docs/design/client-failover.md).
/// Thread-safe.
/// </summary>
internal sealed class LeaderSearch
{
    /// <summary>Longer than clients back off between retries, and shorter than monitoring polls.</summary>
    public static readonly TimeSpan LongestBackoff = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private long? _startedAt;
    private long _retriedAt;

    /// <summary>Records a response that does not help the client. Returns the current turn, counted from 0.</summary>
    /// <param name="waited">How long the request may have waited on the broker.</param>
    public int Continue(TimeProvider time, TimeSpan waited = default)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            if (_startedAt is null || time.GetElapsedTime(_retriedAt, now) > LongestBackoff + waited)
                _startedAt = now;
            _retriedAt = now;
            return (int)(time.GetElapsedTime(_startedAt.Value, now) / Turn);
        }
    }

    /// <summary>
    /// Like <see cref="Continue"/>, and returns the replica whose turn it is. Returns null in the turns in which the
    /// client gets this broker's own view, and if there are no candidates.
    /// </summary>
    public LeaderView? Next(IReadOnlyList<LeaderView> candidates, TimeProvider time) =>
        candidates.Count > 0 && Continue(time) % (candidates.Count + 1) is > 0 and var turn
            ? candidates[turn - 1]
            : null;

    /// <summary>The client gets records from this broker, and should stay.</summary>
    public void End()
    {
        lock (_gate)
            _startedAt = null;
    }
}
