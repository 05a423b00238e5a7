namespace Broker.Server.Health;

/// <summary>The times that the same probe took between this broker and a peer, and between two peers.</summary>
/// <param name="Duration">How long the whole comparison took.</param>
internal sealed record SpeedComparison(long Bytes, TimeSpan Own, TimeSpan Peers, TimeSpan Duration = default);

/// <summary>
/// Decides when a broker compares its speed with its peers', and whether it is far slower
/// (docs/design/failure-detection.md). Time is counted in windows of one second.
/// </summary>
internal sealed class SpeedAssessment
{
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    /// <summary>A shorter delay is never slow. It is well above the round trip between distant zones.</summary>
    public static readonly TimeSpan SlowDelay = TimeSpan.FromMilliseconds(400);

    /// <summary>Peers that move a window's traffic in this time could carry this broker's load with ease.</summary>
    public static readonly TimeSpan FastPeers = Window / SlowFactor;

    private static readonly TimeSpan RecoveredDelay = TimeSpan.FromMilliseconds(250);

    private const long MinProbeBytes = 256 << 10;

    /// <summary>A broker that moves more in a window is busy rather than slow, and is spared the probes.</summary>
    private const long MaxProbeBytes = 128 << 20;

    /// <summary>From this share of its cores on, a broker is delayed by its own load, and not starved.</summary>
    private const double BusyCpu = 0.7;

    private const int SlowFactor = 4;
    private const int WindowsToSuspect = 3;
    private const int EvidenceToDemote = 5;
    private const int PassesToRecover = 5;
    private const int WindowsAfterPass = 2;
    private const int WindowsAfterFailure = 5;
    private const int MaxAcquittals = 3;
    private const int MaxRelapses = 6;
    private const int WindowsToForgetRelapses = 600;

    /// <summary>Sends are counted in batches, so only the peak of several windows is not an underestimate.</summary>
    private readonly long[] _traffic = new long[10];
    private long _window;
    private long _nextComparison;
    private long _recoveredAt = -WindowsToForgetRelapses;
    private int _suspicion;
    private int _evidence;
    private int _acquittals;
    private int _passes;
    private int _relapses;

    /// <summary>The comparison that demoted the broker; null while it may lead.</summary>
    public SpeedComparison? Cause { get; private set; }

    public bool IsSlow => Cause is not null;

    /// <summary>Whether the broker is slow, has failed a comparison, or had a delayed link lately.</summary>
    public bool IsSuspect => IsSlow || _evidence > 0 || _suspicion > 0;

    /// <summary>A demoted broker is idle, so it is tested with the load under which it failed.</summary>
    public long ProbeBytes => Cause?.Bytes ?? Math.Max(MinProbeBytes, _traffic.Max());

    /// <summary>Failed comparisons outlast the delay, which also ends when an election takes the load away.</summary>
    public bool IsComparisonDue => _window >= _nextComparison && ProbeBytes <= MaxProbeBytes
        && (IsSlow || _evidence > 0 || _suspicion >= WindowsToSuspect);

    /// <summary>The time from which a broker fails a comparison; null if its peers are too slow for that.</summary>
    public static TimeSpan? Limit(bool isSlow, TimeSpan peers) => peers >= PeerLimit(isSlow) ? null
        : isSlow ? SpeedProbe.Longer(RecoveredDelay, SlowFactor / 2 * peers)
        : SpeedProbe.Longer(SlowDelay, SlowFactor * peers);

    public static TimeSpan PeerLimit(bool isSlow) => isSlow ? Window : FastPeers;

    /// <param name="delay">The longest delay on any of the broker's links.</param>
    /// <param name="traffic">The bytes that it has moved in the window.</param>
    /// <param name="cpu">The share of its cores that it has used.</param>
    public void EndWindow(TimeSpan delay, long traffic, double cpu)
    {
        _traffic[++_window % _traffic.Length] = traffic;
        _suspicion = Math.Clamp(_suspicion + (delay >= SlowDelay && cpu < BusyCpu ? 1 : -1), 0, 2 * WindowsToSuspect);
        if (cpu >= BusyCpu && _suspicion < WindowsToSuspect)
            _evidence = 0;
        if (!IsSuspect)
            (_acquittals, _nextComparison) = (0, 0);
    }

    public void Add(SpeedComparison comparison)
    {
        bool hasFailed = comparison.Own >= Limit(IsSlow, comparison.Peers);
        if (IsSlow)
            Retest(hasFailed);
        else if (hasFailed)
            AddEvidence(comparison);
        else if ((_evidence = Math.Max(0, _evidence - 2)) == 0)
            _nextComparison = _window + (1 << (_acquittals = Math.Min(_acquittals + 1, MaxAcquittals)));
    }

    private void AddEvidence(SpeedComparison comparison)
    {
        // The worse the link, the fewer comparisons complete. The first may merely have waited for an outage to end.
        _evidence += _evidence > 0 && comparison.Duration >= 2 * Window ? 2 : 1;
        if (_evidence < EvidenceToDemote)
            return;

        // A probe does not reproduce every load, so a broker that fails again must pass for twice as long.
        _relapses = _window - _recoveredAt < WindowsToForgetRelapses ? Math.Min(_relapses + 1, MaxRelapses) : 0;
        (Cause, _passes, _nextComparison) = (comparison, 0, _window + WindowsAfterFailure);
    }

    private void Retest(bool hasFailed)
    {
        _passes = hasFailed ? 0 : _passes + 1;
        _nextComparison = _window + (hasFailed ? WindowsAfterFailure : WindowsAfterPass) - 1;
        if (_passes >= PassesToRecover << _relapses)
            (Cause, _evidence, _suspicion, _recoveredAt) = (null, 0, 0, _window);
    }
}
