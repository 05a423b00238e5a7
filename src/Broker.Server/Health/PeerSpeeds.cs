using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Health;

/// <summary>
/// The delays of this broker's links, and the peers' verdicts on themselves. Only the two ends of a delayed link and a
/// demoted broker exchange them. Thread-safe.
/// </summary>
/// <param name="isSlow">This broker's verdict on itself.</param>
internal sealed class PeerSpeeds(PeerMesh mesh, Func<bool> isSlow)
{
    /// <summary>Does not divide a second, so that pings do not stay in step with a periodic stall.</summary>
    private const int SamplesPerPing = 13;

    /// <summary>In windows: how long a peer's delay and its verdict count, and how long a link is watched.</summary>
    private const int DelayLifetime = 2;
    private const int VerdictLifetime = 30;
    private const int WatchWindows = 5;

    /// <summary>
    /// An older ping counts while it is outstanding, but is not recorded again. Otherwise one network outage would keep
    /// failing comparisons after the link has recovered.
    /// </summary>
    private static readonly TimeSpan LongestRecordedDelay = 2 * SpeedAssessment.Window;

    private readonly Lock _gate = new();
    private volatile ImmutableSortedDictionary<BrokerId, Peer> _peers = ImmutableSortedDictionary<BrokerId, Peer>.Empty;
    private long _samples;
    private long _window;

    /// <summary>The peers that have reported their demotion.</summary>
    public ImmutableSortedSet<BrokerId> Slow
    {
        get
        {
            lock (_gate)
                return [.. _peers.Where(each => each.Value.IsSlow).Select(each => each.Key)];
        }
    }

    public void Serve() => mesh.Serve(SpeedCalls.Status, (caller, status) =>
    {
        Record(caller, status);
        return new SpeedStatus(isSlow(), DelayTo(caller));
    });

    /// <summary>The longest delay of a ping to the peer: now, or recorded in this window or the two before.</summary>
    public TimeSpan DelayTo(BrokerId broker)
    {
        lock (_gate)
            return _peers.GetValueOrDefault(broker)?.Delay ?? TimeSpan.Zero;
    }

    /// <summary>One caller at a time, as for <see cref="EndWindow"/> and <see cref="Exchange"/>.</summary>
    public void Sample()
    {
        bool pingsAll = ++_samples % SamplesPerPing == 0;
        foreach ((BrokerId broker, Peer peer) in _peers)
        {
            TimeSpan delay = mesh.SampleDelay(broker, pingsAll || _window < peer.WatchedUntil);
            lock (_gate)
            {
                ref TimeSpan longest = ref peer.Delays[_window % peer.Delays.Length];
                peer.CurrentDelay = delay;
                if (delay <= LongestRecordedDelay)
                    longest = SpeedProbe.Longer(longest, delay);
                if (delay >= SpeedAssessment.SlowDelay / 2 || peer.IsSlow || isSlow())
                    peer.WatchedUntil = _window + WatchWindows;
            }
        }
    }

    /// <summary>Returns the longest recent delay to or from a peer, except those that are known to be slow.</summary>
    /// <param name="brokers">The peers to sample from now on.</param>
    public TimeSpan EndWindow(IEnumerable<BrokerId> brokers)
    {
        lock (_gate)
        {
            _window++;
            _peers = brokers.ToImmutableSortedDictionary(id => id, id => _peers.GetValueOrDefault(id) ?? new Peer());
            TimeSpan longest = TimeSpan.Zero;
            foreach (Peer peer in _peers.Values)
            {
                peer.Delays[_window % peer.Delays.Length] = TimeSpan.Zero;
                if (_window - peer.ReportedAt > (peer.IsSlow ? VerdictLifetime : DelayLifetime))
                    peer.Report = null;
                if (!peer.IsSlow)
                    longest = SpeedProbe.Longer(longest, SpeedProbe.Longer(peer.Delay, peer.Report?.Delay ?? default));
            }

            return longest;
        }
    }

    /// <summary>Exchanges the status with the watched peers, with at most one call in flight to each.</summary>
    public void Exchange()
    {
        foreach ((BrokerId broker, Peer peer) in _peers)
        {
            if ((_window < peer.WatchedUntil || isSlow()) && peer.Exchange.IsCompleted)
                peer.Exchange = ExchangeAsync(broker);
        }
    }

    private async Task ExchangeAsync(BrokerId broker)
    {
        var own = new SpeedStatus(isSlow(), DelayTo(broker));
        if ((await mesh.SendAsync(broker, SpeedCalls.Status, own, SpeedCalls.Timeout, default)).Value is { } status)
            Record(broker, status);
    }

    private void Record(BrokerId broker, SpeedStatus status)
    {
        lock (_gate)
        {
            if (_peers.TryGetValue(broker, out Peer? peer))
                (peer.Report, peer.ReportedAt) = (status, _window);
        }
    }

    private sealed class Peer
    {
        public TimeSpan[] Delays { get; } = new TimeSpan[3];

        public TimeSpan CurrentDelay { get; set; }

        public TimeSpan Delay => SpeedProbe.Longer(CurrentDelay, Delays.Max());

        public SpeedStatus? Report { get; set; }

        public long ReportedAt { get; set; }

        public bool IsSlow => Report is { IsSlow: true };

        /// <summary>Until this window, the peer is pinged at every sample and gets this broker's status.</summary>
        public long WatchedUntil { get; set; }

        public Task Exchange { get; set; } = Task.CompletedTask;
    }
}
