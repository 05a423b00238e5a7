namespace Broker.Server.Monitoring.Lag;

/// <summary>
/// Counts how long records have waited in a partition without the group's progress. It starts only while the group has
/// members, so a stopped or abandoned group is not stalled. A consumer that hangs leaves its group at
/// max.poll.interval.ms, so the count goes on if members had already waited for a minute.
/// </summary>
internal struct StallClock
{
    private const long HungMs = 60_000;

    /// <summary>Outlasts the pauses of a consumer that keeps crashing.</summary>
    private const long RestartMs = 600_000;
    private const long AbandonedMs = 86_400_000;

    private long _totalMs;
    private long _withMembersMs;
    private long _withoutMembersMs;

    public readonly long ElapsedMs => _withoutMembersMs == 0 || _withMembersMs >= HungMs ? _totalMs : 0;

    public void Advance(long stepMs, bool hasMembers)
    {
        if (hasMembers)
        {
            (_totalMs, _withMembersMs, _withoutMembersMs) = (_totalMs + stepMs, _withMembersMs + stepMs, 0);
            return;
        }

        (_totalMs, _withoutMembersMs) = (_totalMs + stepMs, _withoutMembersMs + stepMs);
        if (_withMembersMs == 0 || _withoutMembersMs > (_withMembersMs >= HungMs ? AbandonedMs : RestartMs))
            this = default;
    }
}
