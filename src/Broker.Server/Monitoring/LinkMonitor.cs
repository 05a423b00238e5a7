using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using System.Globalization;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Controller.Liveness;
using Broker.Server.Health;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>Shows this broker's links with the other registered brokers in health, metrics and the log.</summary>
internal sealed partial class LinkMonitor(
    PeerTopology topology, IClusterView cluster, ILiveness liveness, BrokerOptions options, TimeProvider time,
    ILogger logger)
{
    /// <summary>A broker that has just started or died is connected one way for a moment.</summary>
    private const int SamplesToReport = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private volatile ImmutableSortedDictionary<BrokerId, int> _samplesBroken =
        ImmutableSortedDictionary<BrokerId, int>.Empty;

    /// <summary>Any thread.</summary>
    public IEnumerable<PeerLinkState> Links =>
        topology.Links.Where(link => cluster.Image.Brokers.ContainsKey(link.Peer));

    /// <summary>An election or a leadership transfer takes up to three round trips.</summary>
    private TimeSpan LongestRoundTrip => options.Raft.ElectionMin / 3;

    private IEnumerable<PeerLinkState> Broken =>
        Links.Where(link => IsBroken(link) && _samplesBroken.GetValueOrDefault(link.Peer) >= SamplesToReport);

    private PeerLinkState? Slowest =>
        Links.Where(link => link.Outbound && link.RoundTrip > LongestRoundTrip).MaxBy(link => link.RoundTrip);

    public void Register(HealthConditions health, BrokerMeter meter)
    {
        health.AddOwn("broker_isolated", Severity.Failure, DescribeIsolation);
        health.Add(
            "link_down", Severity.Failure, DescribeBroken,
            (_, _) => Affected.Brokers(Broken.Select(link => link.Peer).Prepend(cluster.Self)));
        health.Add(
            "link_slow", Severity.Note, DescribeSlow, (_, _) => Affected.Brokers(Slowest?.Peer ?? BrokerId.None));
        meter.Gauges(
            "broker.peer.link.up", null, "1 if the connection with a peer that was dialled in this direction works.",
            () => Links.SelectMany(link => (Measurement<long>[])
                [Measure(link, link.Outbound, "out"), Measure(link, link.Inbound, "in")]));
        meter.Gauges(
            "broker.peer.round.trip", "s", "The shortest recent round trip to a peer.",
            () => from link in Links
                  where link is { Outbound: true, RoundTrip: not null }
                  select meter.Measure(link.RoundTrip!.Value, PeerTag(link)));
        meter.Counter(
            "broker.peer.relayed", "Requests relayed around a broken link, for this broker or for others.",
            () => topology.RelayedCalls);

        Measurement<long> Measure(PeerLinkState link, bool isUp, string direction) =>
            meter.Measure(isUp ? 1 : 0, PeerTag(link), new("direction", direction));
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        for (string? logged = null; ;)
        {
            await Task.Delay(Interval, SharedTick.Of(time), cancellation);
            _samplesBroken = Links.Where(IsBroken).ToImmutableSortedDictionary(
                link => link.Peer, link => Math.Min(_samplesBroken.GetValueOrDefault(link.Peer) + 1, SamplesToReport));
            string? problem = DescribeIsolation() ?? DescribeBroken();
            if (problem is not null && problem != logged)
                LogProblem(logger, problem);
            else if (problem is null && logged is not null)
                LogRecovered(logger);
            logged = problem;
        }
    }

    private static KeyValuePair<string, object?> PeerTag(PeerLinkState link) => new("peer", link.Peer.Value);

    // A peer that shows no sign of life is reported as down instead.
    private bool IsBroken(PeerLinkState link) => !link.IsTwoWay
        && (link.Outbound || link.Inbound || link.Relay != BrokerId.None);

    private string? DescribeIsolation() =>
        liveness.Own.Obstacle is { } obstacle ? $"The broker cannot serve clients: {obstacle}." : null;

    private string? DescribeBroken()
    {
        string[] broken = [.. Broken.Select(Describe)];
        return broken.Length == 0
            ? null
            : $"{string.Join(' ', broken)} Check the network and the firewall between their peer ports. If opening a "
                + $"connection takes longer than {options.PeerConnectTimeout.TotalMilliseconds} ms, raise "
                + $"{Settings.PeerConnectTimeout.Key}.";
    }

    private string Describe(PeerLinkState link)
    {
        string outbound = $"The link from broker {cluster.Self} to broker {link.Peer} is down"
            + $" ({link.Failure?.Message.TrimEnd('.') ?? $"{link.Address}: no response"})"
            + (link.Inbound ? "" : ", and so is the opposite direction")
            + (link.Relay == BrokerId.None ? "." : $"; requests are relayed through broker {link.Relay}.");
        return link.Outbound ? $"The link from broker {link.Peer} to broker {cluster.Self} is down." : outbound;
    }

    private string? DescribeSlow() =>
        Slowest is { RoundTrip: { } roundTrip } slowest
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"The round trip to broker {slowest.Peer} takes {roundTrip.TotalMilliseconds:0} ms, so elections may "
                + $"time out. On all brokers, raise {Settings.ElectionMin.Key} to "
                + $"{Math.Ceiling(roundTrip.TotalMilliseconds / 25) * 100:0} and {Settings.ElectionMax.Key} to twice "
                + $"that.")
            : null;

    [LoggerMessage(2395, LogLevel.Warning, "{Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);

    [LoggerMessage(2396, LogLevel.Information, "The links with the running brokers work again.")]
    private static partial void LogRecovered(ILogger logger);
}
