using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Runs;

/// <summary>
/// Keeps the clients of a run working after its last fault, until the history shows whether each partition's writes
/// resume. Without that, <see cref="WritesStopped"/> could not tell a late fault from a lasting outage. Thread-safe.
/// </summary>
internal sealed class WriteRecovery(TimeProvider clock)
{
    /// <summary>At a low rate, clients need about this many turns to try each partition again.</summary>
    private const int Turns = 60;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Under load, some write is always in flight. One that is younger than this is no outage.</summary>
    private static readonly TimeSpan UsualLatency = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>The keys without an acknowledgement since a write was attempted.</summary>
    private readonly Dictionary<int, (long Since, long? FailedAt)> _open = [];

    public void Note(Operation operation)
    {
        lock (_gate)
        {
            long now = clock.GetTimestamp();
            foreach (int key in Outages.KeysDeletedBy(operation))
                _open.Remove(key);
            foreach (int key in Outages.KeysWrittenBy(operation))
            {
                if (operation.Type == OperationType.Invoke)
                    _open.TryAdd(key, (now, null));
                else if (operation.Type == OperationType.Ok)
                    _open.Remove(key);
                else if (_open.TryGetValue(key, out var outage))
                    _open[key] = (outage.Since, now);
            }
        }
    }

    /// <summary>Returns once no partition is stalled, or one has failed for the whole limit during the wait.</summary>
    /// <param name="recovery">The run's recovery limit, if it has one.</param>
    /// <param name="pause">The time between two operations of one client.</param>
    public async Task WaitAsync(TimeSpan? recovery, TimeSpan pause, Action<string> report, CancellationToken token)
    {
        (TimeSpan limit, long started) = (WritesStopped.LimitFor(recovery), clock.GetTimestamp());
        if (IsDecided(started, limit))
            return;
        report("waiting for writes to resume");
        while (!IsDecided(started, limit) && clock.GetElapsedTime(started) < (2 * limit) + (Turns * pause))
            await Task.Delay(PollInterval, clock, token);
    }

    /// <param name="started">The timestamp at which the wait began.</param>
    public bool IsDecided(long started, TimeSpan limit)
    {
        lock (_gate)
        {
            return _open.Values.All(each => each.FailedAt is null && clock.GetElapsedTime(each.Since) < UsualLatency)
                || _open.Values.Any(each => each.FailedAt is { } failed
                    && clock.GetElapsedTime(Math.Max(each.Since, started), failed) > limit);
        }
    }
}
