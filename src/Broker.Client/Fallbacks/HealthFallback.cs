using Broker.Client.Disks;
using Broker.Client.Features;
using Broker.Client.Health;
using Broker.Client.Replicas;
using Broker.Client.Voters;
using Broker.Model;

namespace Broker.Client.Fallbacks;

/// <summary>Checks health from the client, for Apache Kafka and releases before 1.1.0.</summary>
internal static class HealthFallback
{
    private const int Retries = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static async Task<ClusterHealthReport> RunAsync(
        BrokerClient client, ListenerProbe probe, CancellationToken token)
    {
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token).ConfigureAwait(false);
        IReadOnlyList<BrokerDescription> brokers = probe.Brokers;
        (TopicPartition Name, PartitionDescription Partition)[] partitions =
        [
            .. topics.SelectMany(topic => topic.Partitions.Select(
                partition => (new TopicPartition(topic.Name, partition.Index), partition))),
        ];
        BrokerFindings findings = new(probe);
        BrokerDescription[] reporting = [.. brokers.Where(broker => !findings.Silent.ContainsKey(broker.Id))];
        ReplicaSurvey survey = await client.Replicas.SurveyAsync(
            reporting, [.. partitions.Select(partition => partition.Name)], token).ConfigureAwait(false);
        IReadOnlySet<BrokerId> draining = await client.Draining.FindAsync(brokers, token).ConfigureAwait(false);
        BrokerId[] hosts = [.. brokers.Select(broker => broker.Id).Where(broker => !draining.Contains(broker))];
        DiskSurvey disks = partitions.Any(each => each.Partition.Offline.Count > 0)
            ? await client.Disks.SurveyAsync(reporting, token).ConfigureAwait(false)
            : DiskSurvey.Nothing;

        // A voter that does not respond at all must not be reported as having lost its log.
        BrokerDescription[] responding = [.. reporting.Where(broker => !survey.Silent.ContainsKey(broker.Id))];
        (QuorumDescription? quorum, string? quorumSilent) =
            await VotersAsync(client, responding, token).ConfigureAwait(false);
        IReadOnlyList<QuorumReplica> voters = quorum?.Voters ?? [];
        ClusterHealthReport report = new()
        {
            Partitions =
            [
                .. partitions.Select(each => new PartitionFindings(each.Name, each.Partition, survey, hosts, disks))
                    .Where(partition => partition.HasProblem).Select(partition => partition.ToHealth()),
            ],
            Failures = [.. findings.Failures()],
            Warnings = [.. findings.Warnings(TwoReplicaTopics(survey))],
            Links = [.. findings.Links],
            Down = NotAmong(brokers, partitions.SelectMany(each => each.Partition.Replicas).Concat(findings.Down)),
            VotersDown = NotAmong(brokers, voters.Select(voter => voter.Broker)),
            VotesLost = Voteless(responding, voters),
            QuorumSilent = quorumSilent,
            QuorumLost = QuorumLoss(voters),
            MetadataMismatch = quorum?.Diverged ?? [],
            Silent = [.. survey.Silent.Concat(findings.Silent).OrderBy(broker => broker.Key)],
            Draining = ReplicasLeft(draining, topics),
            Features = await FeaturesAsync(client, token).ConfigureAwait(false),
        };
        report.Problems = [.. new ClusterProblems(report).List()];
        return report;
    }

    // Counts Raft voters, not assigned replicas: Apache Kafka reports none, and does tolerate a stop with two replicas.
    private static IEnumerable<string> TwoReplicaTopics(ReplicaSurvey survey) => survey.Replicas
        .Where(each => (survey.LeaderOf(each.Key) ?? each.Value[0]).Voters.Count == 2)
        .Select(each => each.Key.Topic).Distinct().Order(StringComparer.Ordinal);

    private static BrokerId[] NotAmong(IReadOnlyList<BrokerDescription> alive, IEnumerable<BrokerId> brokers) =>
        [.. brokers.Distinct().Where(broker => alive.All(each => each.Id != broker)).Order()];

    private static BrokerId[] Voteless(IReadOnlyList<BrokerDescription> alive, IReadOnlyList<QuorumReplica> voters) =>
        [.. voters.Where(voter => voter.LogEnd < 0 && alive.Any(broker => broker.Id == voter.Broker))
            .Select(voter => voter.Broker)];

    private static string? QuorumLoss(IReadOnlyList<QuorumReplica> voters)
    {
        BrokerId[] missing = [.. voters.Where(voter => voter.LogEnd < 0).Select(voter => voter.Broker)];
        return missing.Length > 0 && 2 * missing.Length >= voters.Count
            ? $"{missing.Length} of {voters.Count} voters ({string.Join(", ", missing)}) are unreachable or have "
                + "lost their metadata log"
            : null;
    }

    private static bool IsDoubtful(IReadOnlyList<BrokerDescription> alive, QuorumDescription quorum) =>
        Voteless(alive, quorum.Voters).Length > 0
        || (quorum.Leader == BrokerId.None && QuorumLoss(quorum.Voters) is null);

    // A voter that responds late looks like one that lost its log, so the query is repeated.
    private static async Task<(QuorumDescription? Quorum, string? Silent)> VotersAsync(
        BrokerClient client, IReadOnlyList<BrokerDescription> alive, CancellationToken token)
    {
        try
        {
            QuorumDescription quorum = await client.Quorum.DescribeAsync(token).ConfigureAwait(false);
            for (int i = 0; i < Retries && IsDoubtful(alive, quorum); i++)
            {
                await Task.Delay(Pause, token).ConfigureAwait(false);
                quorum = await client.Quorum.DescribeAsync(token).ConfigureAwait(false);
            }

            return (quorum, quorum.Leader == BrokerId.None ? "it has no leader" : null);
        }
        catch (Exception e) when (e is RequestException or UnreachableException)
        {
            return (null, e.Message);
        }
    }

    private static IReadOnlyList<KeyValuePair<BrokerId, int>> ReplicasLeft(
        IReadOnlySet<BrokerId> draining, IReadOnlyList<TopicDescription> topics) =>
    [
        .. draining.Order().Select(broker => KeyValuePair.Create(
            broker,
            topics.Sum(topic => topic.Partitions.Count(partition => partition.Replicas.Contains(broker))))),
    ];

    private static async Task<FeatureDescription?> FeaturesAsync(BrokerClient client, CancellationToken token)
    {
        try
        {
            return await client.Features.DescribeAsync(token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RequestException or UnreachableException)
        {
            return null;
        }
    }
}
