using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Batches one owner loop's small appends to spare followers, which their commit does not need. Those followers then
/// wake and flush once per linger, not once per write. A commit that is late without them ends the linger at once, and
/// repeated late commits suspend it. See docs/design/storage.md. OWNER only.
/// </summary>
internal sealed class SpareLinger : IDisposable
{
    /// <summary>With fewer timely commits than this between two late ones, the pause doubles.</summary>
    private const int MinTimelyCommits = 50;

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(10);

    private readonly List<(ILingeringGroup Group, LogIndex Index, long Timestamp)> _held = [];
    private readonly TimeSpan _linger;
    private readonly TimeProvider _time;
    private readonly Action _wake;
    private readonly ITimer? _timer;
    private volatile bool _hasExpired;

    /// <summary>How many of the leading held appends are committed.</summary>
    private int _committed;

    private long _timelyCommits;
    private long? _lastAppend;
    private long _pausedAt;
    private TimeSpan _pause;

    public SpareLinger(TimeSpan linger, TimeProvider time, Action wake)
    {
        (_linger, _time, _wake) = (linger, time, wake);
        if (IsEnabled)
        {
            _timer = RunQueueContext.Start(
                () => time.CreateTimer(_ => Expire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        }
    }

    public bool IsEnabled => _linger > TimeSpan.Zero;

    /// <summary>
    /// Returns whether to hold back the group's entries up to the index. If so, a later <see cref="EndRound"/> calls
    /// <see cref="ILingeringGroup.SendHeldAppends"/>.
    /// </summary>
    public bool TryHold(ILingeringGroup group, LogIndex index)
    {
        long now = _time.GetTimestamp();
        bool isBusy = _lastAppend is { } last && _time.GetElapsedTime(last, now) < _linger / 2;
        _lastAppend = now;
        if (_held.Count == 0)
        {
            if (!isBusy || _time.GetElapsedTime(_pausedAt, now) < _pause)
                return false;
            _hasExpired = false;
            _timer?.Change(_linger, Timeout.InfiniteTimeSpan);
        }

        _held.Add((group, index, now));
        return true;
    }

    /// <summary>Sends the held appends if they are due. Call it after the round's groups have settled.</summary>
    public void EndRound()
    {
        if (_held.Count == 0)
            return;

        long now = _time.GetTimestamp();
        bool isLate = _committed < _held.Count
            && _time.GetElapsedTime(_held[_committed].Timestamp, now) > _linger / 4;
        for (; _committed < _held.Count && _held[_committed].Group.IsCommitted(_held[_committed].Index); _committed++)
            _timelyCommits++;
        if (isLate)
            Pause(now);
        else if (!_hasExpired && _time.GetElapsedTime(_held[0].Timestamp, now) < _linger)
            return;

        // Settling a group can append, and hold, further entries.
        for (int i = 0; i < _held.Count; i++)
            _held[i].Group.SendHeldAppends();
        _held.Clear();
        _committed = 0;
    }

    public void Dispose() => _timer?.Dispose();

    private void Pause(long now)
    {
        TimeSpan longer = _pause < MaxPause / 2 ? (2 * _pause) + _linger : MaxPause;
        (_pausedAt, _pause) = (now, _timelyCommits < MinTimelyCommits ? longer : TimeSpan.Zero);
        _timelyCommits = 0;
    }

    private void Expire()
    {
        _hasExpired = true;
        _wake();
    }
}

/// <summary>A group with appends in a <see cref="SpareLinger"/>.</summary>
internal interface ILingeringGroup
{
    bool IsCommitted(LogIndex index);

    void SendHeldAppends();
}
