using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Controller.Liveness;

/// <summary>
/// Collects the observations for the <see cref="FailureDetector"/>, and keeps its verdicts. Durations are counted in
/// samples, so a pause of this process does not age them. Thread-safe.
/// </summary>
/// <param name="voters">The current metadata voters.</param>
/// <param name="session">broker.session.timeout.ms</param>
internal sealed class LivenessMonitor(
    PeerMesh mesh,
    PeerSessions sessions,
    PeerStatuses statuses,
    MetadataWatch watch,
    Func<IEnumerable<BrokerId>> voters,
    Func<bool> hasHungDisk,
    TimeSpan session,
    TimeProvider time) : ILiveness
{
    /// <summary>Covers the time that the controller takes to unfence a broker that has recovered.</summary>
    private const int SamplesToUnfence = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>A longer gap between samples means that this process was paused.</summary>
    private static readonly TimeSpan LongestGap = 3 * Interval;

    /// <summary>One response can need a verdict for every partition. A change of a session ends it sooner.</summary>
    private static readonly TimeSpan VerdictLifetime = TimeSpan.FromMilliseconds(25);

    private readonly int _sessionSamples = Math.Max(SamplesToUnfence, (int)Math.Ceiling(session / Interval));
    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, CachedVerdict> _verdicts = [];
    private volatile OwnVerdict _withLeader = new(IsCutOff: false, Isolation.None);
    private volatile OwnVerdict _withoutLeader = new(IsCutOff: true, Isolation.None);
    private volatile BrokerId[] _unseenSincePause = [];
    private BrokerId[] _seenExits = [];
    private int _samplesWithoutLeader;
    private volatile int _samplesLeftOut;
    private int _samplesSinceImpaired = SamplesToUnfence;
    private long _sampledAt = time.GetTimestamp();

    public OwnVerdict Own => IsCutOff ? _withoutLeader : _withLeader;

    /// <summary>Set once this process serves clients, whether or not it is registered.</summary>
    public bool IsServing { get; set; }

    /// <summary>At the last sample, other brokers had two-way links and this one had none.</summary>
    public bool SeemsLeftOut => _samplesLeftOut > 0;

    /// <summary>Whether this broker cannot serve as a replica, and so asks to be fenced.</summary>
    public bool IsImpaired => _withLeader.Isolation != Isolation.None || hasHungDisk();

    /// <summary>Whether so many metadata voters were seen to exit that the rest can commit nothing.</summary>
    public bool HasQuorumExited => voters().ToArray() is [_, ..] all
        && 2 * all.Count(voter => Of(voter).Contact <= PeerContact.Exited) >= all.Length;

    private bool IsCutOff => Volatile.Read(ref _samplesWithoutLeader) >= _sessionSamples;

    public void MetadataLeaderResponded() => Volatile.Write(ref _samplesWithoutLeader, 0);

    public PeerVerdict Of(BrokerId broker)
    {
        if (broker == BrokerId.None)
            return FailureDetector.OfPeer(PeerSigns.None);

        BrokerRegistration? registration = watch.Image.Brokers.GetValueOrDefault(broker);
        (long version, long now) = (sessions.Version, time.GetTimestamp());
        lock (_gate)
        {
            if (_verdicts.TryGetValue(broker, out CachedVerdict known) && known.Version == version
                && ReferenceEquals(known.Registration, registration)
                && time.GetElapsedTime(known.At, now) < VerdictLifetime)
            {
                return known.Verdict;
            }
        }

        PeerVerdict verdict = FailureDetector.OfPeer(Observe(broker, registration));
        lock (_gate)
        {
            if (registration is not null)
                _verdicts[broker] = new CachedVerdict(verdict, registration, version, now);
        }

        return verdict;
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Interval, SharedTick.Of(time), cancellation);
            Sample();
        }
    }

    private static PeerSigns If(bool holds, PeerSigns sign) => holds ? sign : PeerSigns.None;

    private PeerSigns Observe(BrokerId broker, BrokerRegistration? registration)
    {
        ProcessIncarnation? process = registration?.Process;
        PeerSigns signs = If(registration is not null, PeerSigns.Registered)
            | If(registration is { Fenced: true }, PeerSigns.Fenced)
            | If(process is { } known && mesh.Topology.ReportsImpaired(broker, known), PeerSigns.ProcessImpaired)
            | If(IsCutOff, PeerSigns.SelfIsCutOff);
        if (broker == mesh.Self.Broker)
        {
            return signs | PeerSigns.Outbound | PeerSigns.Inbound
                | If(IsServing && process != mesh.Self.Process, PeerSigns.SuccessorServes);
        }

        signs |= sessions.SignsOf(broker, process);
        return mesh.Topology.LinkWith(broker) is { } link ? signs | Observe(link, process) : signs;
    }

    private PeerSigns Observe(PeerLinkState link, ProcessIncarnation? registered)
    {
        BrokerId peer = link.Peer;
        ProcessIncarnation? relayed = mesh.Topology.RelayedProcess(peer);
        ProcessIncarnation? responding = link.Outbound ? mesh.SessionWith(peer)?.Process : relayed;
        bool isReplaced = responding is not null && responding != registered;
        bool isHeard = registered is not null
            && (relayed == registered || (link.Inbound && mesh.Topology.ReportingProcess(peer) == registered));

        // Without its own evidence, a broker would repeat a report to its source long after the peer has started again.
        bool isRefused = link.Failure?.Error == PeerConnectionError.Refused;
        bool wasPaused = time.GetElapsedTime(Volatile.Read(ref _sampledAt)) > LongestGap;
        return PeerSigns.Dialled
            | If(link.Outbound, PeerSigns.Outbound)
            | If(link.Inbound, PeerSigns.Inbound)
            | If(link.Relay != BrokerId.None, PeerSigns.Relayed)
            | If(link.HasStopped, PeerSigns.Closed)
            | If(link.HasExited, PeerSigns.Exited)
            | If(isRefused && statuses.ReportExitOf(peer), PeerSigns.ExitReported)
            | If(isReplaced || isRefused, PeerSigns.ProcessAbsent)
            | If(isHeard, PeerSigns.ProcessHeard)
            | If(isReplaced && statuses.ServingProcessOf(peer) == responding, PeerSigns.SuccessorServes)
            | If(wasPaused || _unseenSincePause.Contains(peer), PeerSigns.SelfWasPaused);
    }

    private void Sample()
    {
        ClusterImage image = watch.Image;
        BrokerId self = mesh.Self.Broker;
        PeerLinkState[] links = [.. mesh.Topology.Links.Where(link => image.Brokers.ContainsKey(link.Peer))];
        bool seemsLeftOut = !links.Any(link => link.IsTwoWay)
            && links.Any(link => mesh.Topology.TwoWayPeersOf(link.Peer)?.Any(other => other != self) == true);
        _samplesLeftOut = seemsLeftOut ? Math.Min(_samplesLeftOut + 1, _sessionSamples) : 0;
        SamplePause(links);

        Dictionary<BrokerId, PeerVerdict> peers = links.ToDictionary(link => link.Peer, link => Of(link.Peer));
        (bool isLeftOut, BrokerId[] all) = (_samplesLeftOut >= _sessionSamples, [.. voters()]);
        _withLeader = FailureDetector.OfSelf(isCutOff: false, isLeftOut, peers, all);
        if (Volatile.Read(ref _samplesWithoutLeader) >= _sessionSamples - 1)
            _withoutLeader = FailureDetector.OfSelf(isCutOff: true, isLeftOut, peers, all);
        if (!IsCutOff && Interlocked.Increment(ref _samplesWithoutLeader) == _sessionSamples)
            watch.Nudge();

        _samplesSinceImpaired = IsImpaired ? 0 : Math.Min(_samplesSinceImpaired + 1, SamplesToUnfence);
        mesh.Topology.IsImpaired = _samplesSinceImpaired < SamplesToUnfence;
    }

    // An exit that was seen before a pause still counts, unless the pause outlasted a broker session.
    private void SamplePause(PeerLinkState[] links)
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

    private readonly record struct CachedVerdict(
        PeerVerdict Verdict, BrokerRegistration Registration, long Version, long At);
}
