using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Membership;

/// <summary>
/// Decides from the links whether this broker can serve (decision 0050). Durations are counted in samples, so
/// a pause of this process does not age them. Thread-safe.
/// </summary>
/// <param name="session">broker.session.timeout.ms</param>
/// <param name="voters">The current metadata voters.</param>
internal sealed class Reachability(
    BrokerId self,
    PeerTopology topology,
    MetadataWatch watch,
    Func<IEnumerable<BrokerId>> voters,
    Func<bool> hasHungDisk,
    TimeSpan session,
    TimeProvider time) : IReachability
{
    /// <summary>Covers the time that the controller takes to unfence a broker that has recovered.</summary>
    private const int SamplesToUnfence = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>A longer gap between samples means that this process was paused.</summary>
    private static readonly TimeSpan LongestGap = 3 * Interval;

    private readonly int _sessionSamples = Math.Max(SamplesToUnfence, (int)Math.Ceiling(session / Interval));
    private int _samplesWithoutLeader;
    private volatile int _samplesLeftOut;
    private volatile bool _mayMissQuorum;
    private volatile bool _missesMostRunning;
    private volatile bool _isOutnumbered;
    private volatile BrokerId[] _beyondSplit = [];
    private volatile BrokerId[] _unseenSincePause = [];
    private BrokerId[] _seenExits = [];
    private long _sampledAt = time.GetTimestamp();
    private int _samplesSinceImpaired = SamplesToUnfence;

    public bool IsCutOff => Volatile.Read(ref _samplesWithoutLeader) >= _sessionSamples;

    public bool MayMissChanges => IsCutOff && _mayMissQuorum;

    public IReadOnlyList<BrokerId> BeyondSplit => IsCutOff ? _beyondSplit : [];

    public bool IsInMinority => IsLeftOut || (IsCutOff && _isOutnumbered);

    /// <summary>This broker has no two-way link, although other brokers have them with each other.</summary>
    public bool IsLeftOut => _samplesLeftOut >= _sessionSamples;

    /// <summary>Like <see cref="IsLeftOut"/>, but as of the last sample, however briefly it has held.</summary>
    public bool SeemsLeftOut => _samplesLeftOut > 0;

    /// <summary>This broker reaches no metadata leader, and a majority may be working without it.</summary>
    public bool IsIsolated => IsCutOff && _missesMostRunning;

    /// <summary>Whether this broker cannot serve as a replica, and so asks to be fenced.</summary>
    public bool AsksForFence => IsLeftOut || hasHungDisk();

    /// <summary>Why this broker cannot serve; null if it can. Names no address, because probes are anonymous.</summary>
    public string? Obstacle => IsLeftOut && topology.Links.Any(link => link.Outbound)
        ? "no other broker can connect to this one. Check peer.advertised and the firewall of its peer port"
        : IsLeftOut ? "this broker cannot connect to the others. Check its network, name resolution and firewall"
        : IsIsolated ? "this broker reaches neither a metadata leader nor a majority of the brokers. They are down, or "
            + "its network is"
        : null;

    private bool WasPaused => time.GetElapsedTime(Volatile.Read(ref _sampledAt)) > LongestGap;

    public void MetadataLeaderResponded() => Volatile.Write(ref _samplesWithoutLeader, 0);

    public bool CanDial(BrokerId peer) => topology.CanDial(peer);

    public bool HasStopped(BrokerId peer) => topology.LinkWith(peer) is { HasStopped: true };

    public bool IsUnreachable(BrokerId peer) => topology.LinkWith(peer) is { } link && IsUnreachable(link);

    public bool SawExit(BrokerId peer) =>
        !WasPaused && !_unseenSincePause.Contains(peer) && topology.LinkWith(peer) is { HasExited: true };

    public bool IsRelayed(BrokerId broker, ProcessIncarnation process) => topology.RelayedProcess(broker) == process;

    public bool IsHeard(BrokerId broker, ProcessIncarnation process) => IsRelayed(broker, process)
        || (topology.ReportingProcess(broker) == process && topology.LinkWith(broker) is { Inbound: true });

    public bool IsImpaired(BrokerId broker, ProcessIncarnation process) => topology.ReportsImpaired(broker, process);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Interval, time, cancellation);
            Sample();
        }
    }

    private static bool IsOutOfReach(PeerLinkState link) => !link.IsTwoWay && link.Relay == BrokerId.None;

    private static bool IsUnreachable(PeerLinkState link) => IsOutOfReach(link) && !link.HasExited;

    private void Sample()
    {
        if (!IsCutOff)
            Interlocked.Increment(ref _samplesWithoutLeader);

        ClusterImage image = watch.Image;
        PeerLinkState[] links = [.. topology.Links.Where(link => image.Brokers.ContainsKey(link.Peer))];
        bool isLeftOut = !links.Any(link => link.IsTwoWay)
            && links.Any(link => topology.TwoWayPeersOf(link.Peer)?.Any(other => other != self) == true);
        _samplesLeftOut = isLeftOut ? Math.Min(_samplesLeftOut + 1, _sessionSamples) : 0;
        BrokerId[] silent = [.. links.Where(link => IsOutOfReach(link) && !link.HasStopped).Select(link => link.Peer)];
        BrokerId[] all = [.. voters()];
        BrokerId[] unreachable = [.. links.Where(IsUnreachable).Select(link => link.Peer)];
        (int brokers, int missing) = (1 + links.Length, links.Count(IsOutOfReach));
        _missesMostRunning = Outnumber(silent);
        _isOutnumbered = Outnumber(unreachable);
        _mayMissQuorum = HaveQuorum(unreachable) || 2 * missing > brokers;
        _beyondSplit = _isOutnumbered || HaveQuorum(unreachable) ? unreachable : [];
        SampleExits(links);
        _samplesSinceImpaired = AsksForFence ? 0 : Math.Min(_samplesSinceImpaired + 1, SamplesToUnfence);
        topology.IsImpaired = _samplesSinceImpaired < SamplesToUnfence;

        bool HaveQuorum(BrokerId[] peers) => 2 * all.Count(peers.Contains) > all.Length;

        // Half of the brokers keep serving without the voters, because they may be all that is left.
        bool Outnumber(BrokerId[] peers) => 2 * peers.Length > brokers;
    }

    // An exit that was seen before a pause still counts, unless the pause outlasted a broker session.
    private void SampleExits(PeerLinkState[] links)
    {
        TimeSpan gap = time.GetElapsedTime(_sampledAt);
        BrokerId[] seen = gap < session ? _seenExits : [];
        _unseenSincePause = [.. links
            .Where(link => (gap > LongestGap && !seen.Contains(link.Peer))
                || (!link.IsTwoWay && _unseenSincePause.Contains(link.Peer)))
            .Select(link => link.Peer)];
        _seenExits = [.. links.Where(link => link.HasExited).Select(link => link.Peer).Except(_unseenSincePause)];
        Volatile.Write(ref _sampledAt, time.GetTimestamp());
    }
}
