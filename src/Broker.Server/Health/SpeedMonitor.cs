using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Health;

/// <summary>
/// Finds the brokers whose network or CPU makes them far slower than their peers (docs/design/failure-detection.md).
/// Each broker decides on itself, and <see cref="DiskMonitor"/> adds the result to the brokers that should not lead.
/// </summary>
internal sealed partial class SpeedMonitor(PeerMesh mesh, Func<ClusterImage> image, TimeProvider time, ILogger logger)
{
    /// <summary>By then the leaderships have moved, and queued appends only delay this broker's requests.</summary>
    private const int WindowsToDropBacklog = 4;

    private readonly SpeedAssessment _assessment = new();
    private ImmutableSortedSet<BrokerId> _slow = [];
    private Task<SpeedComparison?>? _comparing;
    private (long Sent, long Received, long Clients)? _traffic;
    private long _slowWindows;
    private volatile string? _problem;
    private volatile bool _isDemoted;
    private volatile int _demotions;

    /// <summary>Whether this broker may demote itself. It reports that it is slow either way.</summary>
    public required Func<bool> IsEnabled { get; init; }

    /// <summary>The bytes that clients have written and read so far.</summary>
    public required Func<long> ClientBytes { get; init; }

    /// <summary>The CPU time that the process has used so far, divided by its cores.</summary>
    public required Func<TimeSpan> CpuTimePerCore { get; init; }

    /// <summary>Receives every change of the demoted brokers, this one included. Must not block.</summary>
    public required Action<ImmutableSortedSet<BrokerId>> Changed { get; init; }

    /// <summary>Why this broker counts as slow; null if it does not. Any thread.</summary>
    public string? Problem => _problem is not { } problem ? null
        : IsEnabled() ? $"{problem} Until it recovers, it gives up every leadership that another broker can take."
        : $"{problem} To move its leaderships, set slow.broker.demotion.enable=true.";

    public bool IsDemoted => _isDemoted;

    public int Demotions => _demotions;

    public async Task RunAsync(CancellationToken stopping)
    {
        var peers = new PeerSpeeds(mesh, () => _isDemoted);
        var probe = new SpeedProbe(mesh, peers.DelayTo, time);
        peers.Serve();
        probe.Serve();
        while (true)
        {
            (long began, TimeSpan cpuTime) = (time.GetTimestamp(), CpuTimePerCore());
            while (time.GetElapsedTime(began) < SpeedAssessment.Window)
            {
                await Task.Delay(DiskAssessment.SampleInterval, SharedTick.Of(time), stopping);
                peers.Sample();
            }

            BrokerRegistration[] others =
                [.. image().Brokers.Values.Where(each => each.Id != mesh.Self.Broker).OrderBy(each => each.Id)];
            TimeSpan elapsed = time.GetElapsedTime(began);
            _assessment.EndWindow(
                peers.EndWindow(others.Select(each => each.Id)),
                MeasureTraffic(probe, elapsed),
                (CpuTimePerCore() - cpuTime) / elapsed);
            if (_comparing is { IsCompleted: true })
            {
                if (await _comparing is { } comparison)
                    Add(comparison);
                _comparing = null;
            }

            Publish(peers.Slow);
            peers.Exchange();
            _comparing ??= CompareIfDue(probe, others);
        }
    }

    private Task<SpeedComparison?>? CompareIfDue(SpeedProbe probe, BrokerRegistration[] others)
    {
        bool leavesMajority = 2 * (_slow.Count + 1) <= others.Length;
        if (!_assessment.IsComparisonDue || !(_assessment.IsSlow || leavesMajority))
            return null;

        BrokerRegistration[] connected = [.. others.Where(each => mesh.SessionWith(each.Id) is not null)];
        BrokerRegistration[] fast = [.. connected.Where(each => !_slow.Contains(each.Id))];

        // If all brokers are demoted, they can only recover by comparing with each other.
        return probe.CompareAsync(
            _assessment.IsSlow && fast is [] ? connected : fast, _assessment.ProbeBytes, _assessment.IsSlow);
    }

    // Only while needed, because the clients' bytes are summed over all partitions.
    private long MeasureTraffic(SpeedProbe probe, TimeSpan elapsed)
    {
        var last = _traffic;
        _traffic = _assessment is { IsSuspect: true, IsSlow: false }
            ? (mesh.Traffic.Sent - probe.Bytes, mesh.Traffic.Received - probe.Bytes, ClientBytes())
            : null;
        if (last is not { } before || _traffic is not { } now)
            return 0;
        long bytes = Math.Max(now.Sent - before.Sent, now.Received - before.Received)
            + Math.Max(0, now.Clients - before.Clients);
        return (long)(bytes * (SpeedAssessment.Window / elapsed));
    }

    private void Add(SpeedComparison comparison)
    {
        LogCompared(logger, comparison.Bytes, comparison.Own, comparison.Peers);
        bool wasSlow = _assessment.IsSlow;
        _assessment.Add(comparison);
        if (wasSlow && !_assessment.IsSlow)
        {
            _problem = null;
            LogRecovered(logger);
        }
        else if (!wasSlow && _assessment.IsSlow)
        {
            _problem = string.Create(
                CultureInfo.InvariantCulture,
                $"The broker is far slower than its peers: exchanging {comparison.Bytes >> 10} KiB took at least "
                + $"{comparison.Own.TotalMilliseconds:0} ms with it, and {comparison.Peers.TotalMilliseconds:0} ms "
                + $"between two others. Check its bandwidth, packet loss and CPU limits.");
            LogSlow(logger, Problem);
        }
    }

    private void Publish(ImmutableSortedSet<BrokerId> slowPeers)
    {
        _isDemoted = _assessment.IsSlow && IsEnabled();
        ImmutableSortedSet<BrokerId> slow = _isDemoted ? slowPeers.Add(mesh.Self.Broker) : slowPeers;
        if (!slow.SetEquals(_slow))
            Changed(_slow = slow);
        _slowWindows = _isDemoted ? _slowWindows + 1 : 0;
        if (_slowWindows == 1)
            _demotions++;
        if (_slowWindows == WindowsToDropBacklog)
            mesh.DropBacklogs(2 * SpeedAssessment.Window);
    }

    [LoggerMessage(2385, LogLevel.Warning, "{Problem}")]
    private static partial void LogSlow(ILogger logger, string? problem);

    [LoggerMessage(2386, LogLevel.Information, "The broker is as fast as its peers, and may lead again.")]
    private static partial void LogRecovered(ILogger logger);

    [LoggerMessage(2387, LogLevel.Debug, "A probe of {Bytes} bytes took {Own} here, and {Peers} between two peers.")]
    private static partial void LogCompared(ILogger logger, long bytes, TimeSpan own, TimeSpan peers);
}
