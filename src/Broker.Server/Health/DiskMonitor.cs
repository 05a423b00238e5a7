using System.Collections.Immutable;
using System.Globalization;
using Broker.Model;
using Broker.Replication;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Health;

/// <summary>
/// Samples this broker's disk, compares it with the peers', and publishes the brokers that should not lead. It never
/// waits for the disk itself. Thread-safe.
/// </summary>
/// <param name="deadline">disk.stall.timeout.ms; zero disables the monitor.</param>
internal sealed partial class DiskMonitor(
    BrokerId self, TimeSpan deadline, TimeProvider time, IScheduler scheduler, ILogger logger)
{
    /// <summary>From this age on, an operation counts as blocking its thread.</summary>
    private const int BlockedSamples = 3;

    /// <summary>Leaves time to move the leaderships.</summary>
    private const int HungShutdownWindows = 3;
    private const int SlowShutdownWindows = 20;

    private readonly Lock _gate = new();
    private readonly DiskAssessment _assessment = new(deadline);
    private volatile DiskStatus _status = new(DiskState.Healthy, 0);
    private volatile string? _problem;
    private volatile int _oldestAge;
    private volatile int _stalls;
    private volatile Session? _session;
    private long _samples;
    private int _blockedThreads;

    public DiskActivity Activity { get; } = new();

    public bool IsEnabled => deadline > TimeSpan.Zero;

    public DiskState State => _status.State;

    /// <summary>How long the slowest operations have been taking lately, whatever the peers' disks do.</summary>
    public TimeSpan Latency => DiskAssessment.SampleInterval * _status.Latency;

    /// <summary>The age of the oldest operation in flight.</summary>
    public TimeSpan PendingTime => DiskAssessment.SampleInterval * _oldestAge;

    /// <summary>How often a healthy disk has become slow or hung.</summary>
    public int Stalls => _stalls;

    /// <summary>Whether a broker, this one included, is known to be slow, or to have a hung or slow disk.</summary>
    public bool IsAvoided(BrokerId broker) => _session?.Avoided.Contains(broker) == true;

    /// <summary>Replaces the brokers that are slow for other reasons. They are avoided from the next sample.</summary>
    public void AvoidAlso(ImmutableSortedSet<BrokerId> brokers)
    {
        lock (_gate)
        {
            if (_session is { } session)
                session.SlowBrokers = brokers;
        }
    }

    public void Register(HealthConditions health)
    {
        health.AddOwn("disk_hung", Severity.Failure, () => State == DiskState.Hung ? _problem : null);
        health.AddOwn("disk_slow", Severity.Note, () => State == DiskState.Slow ? _problem : null);
    }

    /// <summary>Monitors the disk while the broker runs.</summary>
    /// <exception cref="StorageException">
    /// The disk holds up the shutdown. The broker is left where it is, and the process must exit.
    /// </exception>
    public async Task SuperviseAsync(Func<Task> run, Func<bool> isStopping)
    {
        if (!IsEnabled)
        {
            await run();
            return;
        }

        var session = new Session(isStopping);
        lock (_gate)
            _session = session;
        using ITimer timer = RunQueueContext.Start(() => time.CreateTimer(
            _ => Sample(session), null, DiskAssessment.SampleInterval, DiskAssessment.SampleInterval));
        try
        {
            await await Waiting.FirstAsync(run(), session.Abandoned.Task);
        }
        finally
        {
            lock (_gate)
            {
                _session = null;
                session.Probe?.Dispose();
                SetBlockedThreads(0);
            }
        }
    }

    /// <summary>Starts probing and comparing, until <see cref="SuperviseAsync"/> ends. Takes over the probe.</summary>
    /// <param name="avoidLeaders">Receives every change of the brokers that should not lead. Must not block.</param>
    /// <param name="whileHung">Called once per window while the disk is hung. Must not block.</param>
    public void Join(
        DiskProbe probe,
        PeerMesh mesh,
        Func<IEnumerable<BrokerId>> brokers,
        Action<IReadOnlySet<BrokerId>> avoidLeaders,
        Action whileHung)
    {
        var peers = new PeerDisks(mesh, brokers, () => _status);
        peers.Serve();
        lock (_gate)
        {
            if (_session is { } session)
            {
                (session.Probe, session.Peers) = (probe, peers);
                (session.AvoidLeaders, session.WhileHung) = (avoidLeaders, whileHung);
                return;
            }

            probe.Dispose();
        }
    }

    private void Sample(Session session)
    {
        lock (_gate)
        {
            // Callbacks that a starved thread pool has queued up run in a burst, and count as one.
            if (_session != session || time.GetElapsedTime(session.SampledAt) < DiskAssessment.SampleInterval / 2)
                return;
            session.SampledAt = time.GetTimestamp();
            DiskSample sample = Activity.Sample();
            _oldestAge = sample.Age;
            SetBlockedThreads(sample.Age >= BlockedSamples ? sample.InFlight : 0);

            ImmutableArray<(BrokerId Broker, DiskStatus Status)> peers = session.Peers?.Sample() ?? [];
            int? peerLatency = peers.IsEmpty
                ? null
                : peers.Select(peer => peer.Status.Latency).Order().ElementAt(peers.Length / 2);
            bool endsWindow = _assessment.Add(sample, peerLatency);
            bool hasChanged = _assessment.State != State;
            if (endsWindow || hasChanged)
                PublishStatus();
            if (hasChanged || (++_samples % PeerDisks.ExchangeSamples == 0 && _assessment.IsSuspect))
                session.Peers?.Exchange();
            PublishAvoided(session, peers);
            if (endsWindow && _assessment.IsHung(sample))
                session.WhileHung?.Invoke();

            bool isIdle = Activity.SamplesSinceFlush > _assessment.WindowSamples;
            if (session.IsStopping())
                LimitShutdown(session, sample);
            else if (endsWindow && (isIdle || _assessment.IsSuspect || !peers.IsEmpty))
                session.Probe?.Signal();
        }
    }

    private void PublishStatus()
    {
        (DiskState before, DiskState state, DiskSample cause) = (State, _assessment.State, _assessment.Cause);
        _problem = state == DiskState.Healthy ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"The disk is {(state == DiskState.Hung ? "hung" : "far slower than the other brokers' disks")}: a file "
            + $"{cause.Kind.ToString().ToLowerInvariant()} has taken "
            + $"{(DiskAssessment.SampleInterval * cause.Age).TotalSeconds:0.#} s. Until it recovers, the broker gives "
            + $"up every leadership that another broker can take. Check the device and the kernel log.");
        _status = new DiskStatus(state, _assessment.Latency);
        if (state == before)
            return;
        if (before == DiskState.Healthy)
            _stalls++;
        if (state == DiskState.Hung)
            LogHung(logger, _problem, cause.Path);
        else if (state == DiskState.Slow)
            LogSlow(logger, _problem, cause.Path);
        else
            LogRecovered(logger);
    }

    private void PublishAvoided(Session session, ImmutableArray<(BrokerId Broker, DiskStatus Status)> peers)
    {
        bool isSick = State != DiskState.Healthy;
        ImmutableSortedSet<BrokerId> avoided = isSick ? session.SlowBrokers.Add(self) : session.SlowBrokers;
        foreach ((BrokerId peer, DiskStatus status) in peers)
        {
            // A peer that is nearly as slow is no better a leader, even if it has not reached its own verdict yet.
            int latency = Math.Max(_assessment.Cause.Age, _assessment.Latency);
            if (status.State != DiskState.Healthy || (isSick && !DiskAssessment.IsFarSlower(latency, status.Latency)))
                avoided = avoided.Add(peer);
        }

        if (session.AvoidLeaders is { } publish && !avoided.SetEquals(session.Avoided))
            publish(session.Avoided = avoided);
    }

    private void LimitShutdown(Session session, in DiskSample sample)
    {
        int windows = _assessment.IsHung(sample) ? HungShutdownWindows : SlowShutdownWindows;
        if (State != DiskState.Healthy && ++session.StoppingSamples >= windows * _assessment.WindowSamples)
        {
            session.Abandoned.TrySetException(new StorageException(
                $"The shutdown was cut short because the disk is hung or slow ({_assessment.Cause.Path}). Check the "
                + "device. The next start recovers the logs as after a crash."));
        }
    }

    private void SetBlockedThreads(int count)
    {
        if (count != _blockedThreads)
            scheduler.CompensateBlockedThreads(count - _blockedThreads);
        _blockedThreads = count;
    }

    [LoggerMessage(2380, LogLevel.Error, "{Problem} Path: {Path}")]
    private static partial void LogHung(ILogger logger, string? problem, string? path);

    [LoggerMessage(2381, LogLevel.Warning, "{Problem} Path: {Path}")]
    private static partial void LogSlow(ILogger logger, string? problem, string? path);

    [LoggerMessage(2382, LogLevel.Information, "The disk has recovered. The broker may lead again.")]
    private static partial void LogRecovered(ILogger logger);

    /// <summary>The state of one run of the broker. Guarded by the monitor's lock.</summary>
    private sealed class Session(Func<bool> isStopping)
    {
        public Func<bool> IsStopping => isStopping;

        public TaskCompletionSource Abandoned { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public DiskProbe? Probe { get; set; }

        public PeerDisks? Peers { get; set; }

        public Action<IReadOnlySet<BrokerId>>? AvoidLeaders { get; set; }

        public ImmutableSortedSet<BrokerId> Avoided { get; set; } = [];

        public ImmutableSortedSet<BrokerId> SlowBrokers { get; set; } = [];

        public Action? WhileHung { get; set; }

        public long SampledAt { get; set; }

        public int StoppingSamples { get; set; }
    }
}
