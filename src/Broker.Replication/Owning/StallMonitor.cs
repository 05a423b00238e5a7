using System.Collections.Concurrent;
using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Detects stalls of this process and extends election timeouts while it or a peer stalls repeatedly. Silence alone
/// cannot tell a slow peer from a network partition, so each broker reports its own backoff in its heartbeats, and
/// neither a partition nor a crash raises it. Thread-safe.
/// </summary>
internal sealed class StallMonitor(TimeProvider time, TimeSpan tick, int electionTicks)
{
    private readonly int _shortestStall = Math.Max(3, electionTicks / 2);
    private readonly int _maxBackoff = 4 * electionTicks;
    private readonly int _halfLife = 16 * electionTicks;
    private readonly int _repeatWindow = 50 * electionTicks;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<BrokerId, int> _peerBackoffs = [];
    private readonly long _started = time.GetTimestamp();
    private long _lastTick = time.GetTimestamp();
    private long? _ticksSinceStall;
    private int _currentStall;
    private volatile int _unreadTicks;
    private volatile int _backoff;

    /// <summary>The number of stalls that have ended.</summary>
    public long Stalls { get; private set; }

    /// <summary>What this broker's own stalls add to election timeouts, here and on its peers.</summary>
    public TimeSpan Backoff => tick * _backoff;

    /// <summary>How many ticks beyond the election timeout the peer may be silent.</summary>
    public int GraceTicks(BrokerId peer) =>
        Math.Min(_maxBackoff, _unreadTicks + Math.Max(_backoff, _peerBackoffs.GetValueOrDefault(peer)));

    public void PeerReported(BrokerId peer, TimeSpan backoff) =>
        _peerBackoffs[peer] = (int)Math.Clamp(Math.Ceiling(backoff / tick), 0, _maxBackoff);

    /// <param name="missedTicks">The most consecutive ticks that any group loop has not processed.</param>
    /// <param name="hasUnreadData">Whether a peer seems silent although its data is waiting in a socket.</param>
    /// <returns>The duration of the stall that just ended, if any.</returns>
    public TimeSpan? Tick(int missedTicks, bool hasUnreadData)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            int gap = (int)(time.GetElapsedTime(_lastTick, now) / tick);
            _lastTick = now;
            _unreadTicks = hasUnreadData ? _unreadTicks + 1 : 0;
            int ongoing = Math.Max(missedTicks, _unreadTicks);
            int stall = _currentStall = Math.Max(_currentStall, Math.Max(gap, ongoing));
            if (ongoing >= _shortestStall)
                return null;

            _currentStall = 0;
            if (stall >= _shortestStall)
            {
                Record(stall);
                return tick * stall;
            }

            if (++_ticksSinceStall % _halfLife == 0)
                _backoff /= 2;
            return null;
        }
    }

    private void Record(int stall)
    {
        Stalls++;

        // Ignore stalls during startup: they come from loading code and logs, and do not predict later ones.
        if (time.GetElapsedTime(_started) < tick * _halfLife)
            return;

        // No backoff would have covered a longer stall. It is an outage, and the next one should fail over as quickly.
        if (stall > electionTicks + _maxBackoff)
            return;

        // The timeout becomes twice the stall. Shorter stalls wear down the backoff that a long one left.
        if (_ticksSinceStall <= _repeatWindow)
            _backoff = Math.Clamp(Math.Max(_backoff - 1, (2 * stall) - electionTicks), 0, _maxBackoff);
        _ticksSinceStall = 0;
    }
}
