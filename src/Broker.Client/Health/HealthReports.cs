using Broker.Client.Features;
using Broker.Client.Replicas;
using Broker.Model;
using Broker.Protocol.Admin.Health;

namespace Broker.Client.Health;

/// <summary>Converts the result of a broker's health check to the SDK's types.</summary>
internal static class HealthReports
{
    public static ClusterHealthReport Of(HealthResponse response) => new()
    {
        Problems = [.. response.Problems.Select(Of)],
        Partitions = [.. response.Partitions.Select(Of)],

        // The broker decides: one of 1.4.0 is healthy in spite of its warnings.
        Warnings = [.. response.Warnings.Select(each =>
            Of(each.Severity > response.Severity ? each with { Severity = response.Severity } : each))],
        Links = [.. response.Links.Select(Of)],
        Down = response.Down,
        VotersDown = response.Quorum.VotersDown,
        VotesLost = response.Quorum.VotesLost,
        QuorumSilent = response.Quorum.Silent,
        QuorumLost = response.Quorum.Lost,
        MetadataMismatch = response.Quorum.Diverged,
        Silent = ByBroker(response.Silent),
        Draining = ByBroker(response.Draining),
        Features = new FeatureDescription(
            response.Level,
            [.. response.SupportedLevels.Select(each => new BrokerLevels(each.Broker, each.Oldest, each.Newest))]),
    };

    /// <summary>A denied check returns an unhealthy report instead of throwing.</summary>
    public static ClusterHealthReport OfDenial(RequestException denial, Dictionary<int, string> unreachable) => new()
    {
        Problems = [new(HealthSeverity.Error, denial.Message, "Allow Describe on the cluster") { Separator = ". " }],
        QuorumSilent = denial.Message,
        Silent = ByBroker(unreachable),
    };

    public static BrokerLink Of(LinkStatus link) =>
        new(link.From, link.To, link.IsUp) { RoundTrip = link.RoundTrip, Relay = link.Relay };

    private static KeyValuePair<BrokerId, T>[] ByBroker<T>(IReadOnlyDictionary<int, T> values) =>
        [.. values.OrderBy(each => each.Key).Select(each => KeyValuePair.Create(new BrokerId(each.Key), each.Value))];

    private static HealthProblem Of(Finding finding) =>
        new((HealthSeverity)finding.Severity, finding.Cause, finding.Remedy)
        {
            Broker = finding.Broker,
            Condition = finding.Condition,
            Resources = finding.Resources ?? [],
            Separator = finding.Separator,
        };

    private static PartitionHealth Of(PartitionFinding found) => new(
        new(found.Name.Partition, found.Leader, new(found.LeaderEpoch), found.Replicas, found.InSync, found.Offline),
        found.State,
        Of(found.Problem) with { Partition = found.Name },
        found.Details,
        found.Lags)
    {
        Faulty = [.. found.Faulty.Select(Of)],
        RebuildObstacle = found.RebuildObstacle,
        RetentionWaitsFor = found.RetentionWaitsFor,
    };

    private static ReplicaDescription Of(ReplicaReport replica) => new()
    {
        Broker = replica.Broker,
        Role = replica.Role,
        Leader = replica.Leader,
        Term = new(replica.Term),
        FirstIndex = new(replica.FirstIndex),
        LastIndex = new(replica.LastIndex),
        FlushedIndex = new(replica.FlushedIndex),
        CommitIndex = new(replica.CommitIndex),
        LogStart = new(replica.LogStart),
        LogEnd = new(replica.LogEnd),
        HighWatermark = replica.HighWatermark,
        HeldBackBy = replica.HeldBackBy,
        Abstains = replica.Abstains,
        IsDamaged = replica.IsCorrupt,
        BeginsAnew = replica.NeedsSnapshot,
        IsStorageFull = replica.IsStorageFull,
        IsAsleep = replica.IsHibernating,
        Voters = replica.Voters,
        Outgoing = replica.Outgoing,
        Learners = replica.Learners,
        IsConfigurationCommitted = replica.IsConfigurationCommitted,
        Followers = [.. replica.Followers.Select(each => new FollowerDescription(
            each.Broker, each.State, new(each.Match), each.EndOffset,
            each.HeardMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null, each.IsInSync, each.Abstains))],
        Elections = [.. replica.Elections.Select(each => new ElectionDescription(
            new(each.Term), each.Leader, DateTimeOffset.FromUnixTimeMilliseconds(each.Time), each.Reason))],
    };
}
