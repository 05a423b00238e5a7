using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Services;

/// <summary>
/// Decides when one connection's client must refresh its metadata because another broker has gone silent. A host that
/// dies resets no connection, so the client would wait for its own timeouts (docs/design/client-failover.md).
/// Thread-safe.
/// </summary>
internal sealed class MetadataRefresh
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The first refresh may go to a broker that still lists the silent one.</summary>
    private static readonly TimeSpan RepeatDelay = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();

    /// <summary>Null before the first check: a new connection's client already has recent metadata.</summary>
    private BrokerId[]? _silent;
    private long _checkedAt;
    private long? _firstRefreshAt;

    /// <summary>Returns true twice after a broker that is not known to have stopped leaves the broker list.</summary>
    public bool TakeDue(IClusterView cluster, TimeProvider time)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            if (_silent is not null && time.GetElapsedTime(_checkedAt, now) < CheckInterval)
                return false;

            BrokerId[]? before = _silent;
            (_silent, _checkedAt) = (UnlistedBrokers.Find(cluster), now);
            if (before is null || _silent.Length == 0 || cluster.MayMissChanges)
            {
                _firstRefreshAt = null;
                return false;
            }

            if (_silent.Except(before).Any())
                _firstRefreshAt = now;
            else if (_firstRefreshAt is { } first && time.GetElapsedTime(first, now) >= RepeatDelay)
                _firstRefreshAt = null;
            else
                return false;
            return true;
        }
    }
}
