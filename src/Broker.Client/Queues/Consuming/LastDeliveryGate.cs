namespace Broker.Client.Queues.Consuming;

/// <summary>
/// Runs a record's last delivery alone. A crash counts against every record that the process has locked, so the record
/// must not even wait here while others run: it goes back uncounted, and is fetched again when they have finished.
/// Guarded by the state's lock.
/// </summary>
internal sealed class LastDeliveryGate(QueueState state)
{
    /// <summary>A record that has run this long is not waited for, because it could idle all other readers.</summary>
    private static readonly TimeSpan MaxDrain = TimeSpan.FromSeconds(30);

    /// <summary>How long to wait for the fetches from other brokers.</summary>
    private static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(250);

    private Phase _phase;
    private RecordLock? _last;
    private long _waitUntil;

    private enum Phase
    {
        Open,

        /// <summary>Waits for the records in progress.</summary>
        Draining,

        /// <summary>Fetches, but holds other records back so that they do not overtake the last delivery.</summary>
        Refetching,

        /// <summary>Has the record, and waits until the brokers have taken back all others.</summary>
        Clearing,

        Alone,
    }

    public bool Allows(RecordLock record) => _phase == Phase.Open || (_phase == Phase.Alone && record == _last);

    public void Fetched(RecordLock record)
    {
        if (_phase is Phase.Open or Phase.Refetching && state.Settings.IsolateLastDelivery
            && state.DeliveryLimit > 1 && record.DeliveryCount >= state.DeliveryLimit)
        {
            Enter(Phase.Clearing, record);
        }
    }

    /// <param name="sessions">All of the consumer's sessions.</param>
    public void Step(IEnumerable<ShareSession> sessions, long now)
    {
        if (_phase == Phase.Open)
            return;

        // Before any change of phase, because a fetch that was in flight may have brought another last delivery.
        if (state.Demand.IsPaused)
            state.ReleaseUnreadExcept(_last);

        var others = sessions.SelectMany(each => each.Partitions.Values).SelectMany(each => each.Held)
            .Where(record => record != _last);
        long recent = now - Deadlines.Ticks(state.Options, MaxDrain);
        bool isBusy = others.Any(
            record => record is { IsRead: true, IsAcknowledged: false, IsPaused: false } && record.Since > recent);

        // A last delivery that waits, as for an open circuit, must not hold up the records that could end the wait.
        if (_last is { Result: not null } or { IsPaused: true } || (_phase == Phase.Refetching && now >= _waitUntil))
            Enter(Phase.Open, null);
        else if (_phase == Phase.Clearing && isBusy)
            Enter(Phase.Draining, null);
        else if (_phase == Phase.Draining && !isBusy)
            Enter(Phase.Refetching, null);
        if (!state.Demand.IsPaused)
            return;

        state.ReleaseUnreadExcept(_last);
        state.SendAcknowledgements();
        if (_phase == Phase.Clearing && !others.Any(record => record.IsAcknowledged)
            && (now >= _waitUntil || !sessions.Any(session => session.IsFetching)))
        {
            Enter(Phase.Alone, _last);
        }
    }

    private void Enter(Phase phase, RecordLock? last)
    {
        (_phase, _last, _waitUntil) = (phase, last, Deadlines.After(state.Options, FetchWait));
        state.Demand.IsPaused = phase is not (Phase.Open or Phase.Refetching);
        state.NotifyReaders();
    }
}
