using Broker.Client.Health;
using Broker.Model;
using Broker.Protocol.Messages;
using BrokerHealth = Broker.Protocol.Messages.DescribeClusterResponse.BrokerHealth;

namespace Broker.Client.Fallbacks;

/// <summary>
/// What each broker reports about itself and about the topics that the caller cannot see. Older releases and Apache
/// Kafka ignore the request's tagged field, and respond without findings.
/// </summary>
internal sealed class BrokerFindings(ListenerProbe probe)
{
    /// <summary>The brokers that did not respond, with the reason.</summary>
    public IReadOnlyDictionary<BrokerId, string> Silent { get; } =
        probe.Unreachable.ToDictionary(each => new BrokerId(each.Key), each => each.Value);

    /// <summary>Brokers that have replicas of any topic, and that some broker regards as down.</summary>
    public IEnumerable<BrokerId> Down => probe.Reports.SelectMany(report => report.Down);

    /// <summary>A link from a broker that did not report is described by its other end.</summary>
    public IEnumerable<BrokerLink> Links => probe.Reports
        .SelectMany(report => report.Links.Select(each => Outbound(report, each)))
        .Concat(probe.Reports.SelectMany(
            report => report.Links.Select(each => new BrokerLink(each.Peer, report.BrokerId, each.IsInboundUp))))
        .DistinctBy(link => (link.From, link.To))
        .OrderBy(link => (link.From, link.To));

    public IEnumerable<HealthProblem> Failures()
    {
        foreach (HealthProblem problem in Conditions(HealthSeverity.Error))
            yield return problem;
        if (Highest(report => report.HiddenLeaderless) is > 0 and var leaderless)
            yield return Hidden("hidden_leaderless", $"partitions without a leader: {leaderless}");
        if (Highest(report => report.HiddenDegraded) is > 0 and var degraded)
            yield return Hidden("hidden_degraded", $"partitions with a missing or faulty replica: {degraded}");
    }

    /// <param name="twoReplicaTopics">The visible topics that have two replicas.</param>
    public IEnumerable<HealthProblem> Warnings(IEnumerable<string> twoReplicaTopics)
    {
        foreach (HealthProblem problem in Conditions(HealthSeverity.Warning))
            yield return problem;

        List<string> names = [.. twoReplicaTopics];
        if (Highest(report => report.HiddenTwoReplicaTopics) is > 0 and var hidden)
            names.Add($"{hidden} that you may not describe");
        if (names.Count > 0)
        {
            yield return new HealthProblem(
                HealthSeverity.Warning,
                $"topics with two replicas reject writes while either broker is stopped: {string.Join(", ", names)}",
                "Add a third replica with broker cluster reassign")
            {
                Condition = "two_replicas",
                Separator = ". ",
            };
        }
    }

    private static BrokerLink Outbound(BrokerHealth report, DescribeClusterResponse.PeerLink link) =>
        new(report.BrokerId, link.Peer, link.IsOutboundUp)
        {
            RoundTrip = link is { IsOutboundUp: true, RoundTripMicros: >= 0 }
                ? TimeSpan.FromMicroseconds(link.RoundTripMicros)
                : null,
            Relay = link.Relay == BrokerId.None ? null : link.Relay,
        };

    private static HealthProblem Hidden(string condition, string finding) =>
        new(HealthSeverity.Error, $"in topics that you may not describe, {finding}",
            "Repeat the check with the Describe permission on all topics to list them")
        {
            Condition = condition,
            Separator = ". ",
        };

    private IEnumerable<HealthProblem> Conditions(HealthSeverity severity) =>
        from report in probe.Reports
        from condition in report.Conditions
        where condition.IsFailure == (severity == HealthSeverity.Error)
        select new HealthProblem(
            severity,
            $"broker {report.BrokerId}: {condition.Message.TrimEnd('.')}",
            $"See `broker runbook {condition.Kind}`")
        {
            Broker = report.BrokerId,
            Condition = condition.Kind,
            Separator = ". ",
        };

    // Every broker counts the whole cluster.
    private int Highest(Func<BrokerHealth, int> count) => probe.Reports.Select(count).DefaultIfEmpty().Max();
}
